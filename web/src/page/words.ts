// What the page says, in the reader's language: each is a file of messages in src/words, loaded when it is needed.
import { FluentBundle, FluentResource } from '@fluent/bundle';
import { speak } from '../model/time.ts';

type Files = Record<string, () => Promise<string>>;

const files: Files = import.meta.glob<string>('../words/*.ftl', { query: '?raw', import: 'default' });
let bundle = new FluentBundle('en');
let chosen = 'en';

/** The language that the page speaks. */
export const language = (): string => chosen;

export const languages = Object.keys(files).map(path => path.slice('../words/'.length, -'.ftl'.length));

/** The first language of the reader's that there is; English otherwise. */
export function choose(wanted: readonly string[]): string {
  for (const language of wanted) {
    const base = language.split('-')[0] as string;
    if (languages.includes(language)) return language;
    if (languages.includes(base)) return base;
  }
  return 'en';
}

/** Without a network the browser may only have the words of the language that was chosen before. */
export async function load(wanted: string, others = languages.filter(other => other !== wanted)): Promise<void> {
  const regional = navigator.languages.find(language => language.startsWith(wanted)) ?? wanted;
  bundle = new FluentBundle(regional, { useIsolating: false });
  chosen = document.documentElement.lang = wanted;
  speak(regional);
  try {
    await learnWords(files);
  } catch (error) {
    if (!others[0]) throw error;
    await load(others[0], others.slice(1));
  }
}

/** Adds the words of a part of the page. A part that is not translated speaks English. */
export async function learnWords(files: Files): Promise<void> {
  const pathOf = (language: string) => Object.keys(files).find(path => path.endsWith(`/${language}.ftl`));
  const text = await files[pathOf(chosen) ?? pathOf('en') ?? '']?.();
  if (text) bundle.addResource(new FluentResource(text));
}

/** What the page itself says of a refusal; empty where the server's own words do. */
export function ownWords(reason: string): string {
  const id = `refused-${reason.toLowerCase().replaceAll('_', '-')}`;
  return bundle.hasMessage(id) ? t(id) : '';
}

export function t(id: string, words?: Record<string, string | number>): string {
  const pattern = bundle.getMessage(id)?.value;
  return pattern ? bundle.formatPattern(pattern, words) : id;
}
