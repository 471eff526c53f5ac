// Translations. Each language is a Fluent file in src/words, which is loaded on demand.
import { FluentBundle, FluentResource } from '@fluent/bundle';
import { speak } from '../model/time.ts';

type Files = Record<string, () => Promise<string>>;

const files: Files = import.meta.glob<string>('../words/*.ftl', { query: '?raw', import: 'default' });
let bundle = new FluentBundle('en');
let chosen = 'en';

/** Returns the page's language. */
export const language = (): string => chosen;

export const languages = Object.keys(files).map(path => path.slice('../words/'.length, -'.ftl'.length));

/** Returns the first of the preferred languages that is available, or English. */
export function choose(wanted: readonly string[]): string {
  for (const language of wanted) {
    const base = language.split('-')[0] as string;
    if (languages.includes(language)) return language;
    if (languages.includes(base)) return base;
  }
  return 'en';
}

/** Loads a language. Falls back to the other languages, because an offline browser may have cached only one of them. */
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

/** Adds the translations of a chunk. A chunk that is not translated falls back to English. */
export async function learnWords(files: Files): Promise<void> {
  const pathOf = (language: string) => Object.keys(files).find(path => path.endsWith(`/${language}.ftl`));
  const text = await files[pathOf(chosen) ?? pathOf('en') ?? '']?.();
  if (text) bundle.addResource(new FluentResource(text));
}

/** Returns the translation for a refusal's reason, or an empty string if the server's message should be used. */
export function ownWords(reason: string): string {
  const id = `refused-${reason.toLowerCase().replaceAll('_', '-')}`;
  return bundle.hasMessage(id) ? t(id) : '';
}

export function t(id: string, words?: Record<string, string | number>): string {
  const pattern = bundle.getMessage(id)?.value;
  return pattern ? bundle.formatPattern(pattern, words) : id;
}
