// Translations. Each language is a Fluent file in src/words, which is loaded on demand.
import { FluentBundle, FluentResource } from '@fluent/bundle';
import { setLocale } from '../model/time.ts';

type Files = Record<string, () => Promise<string>>;

const files: Files = import.meta.glob<string>('../words/*.ftl', { query: '?raw', import: 'default' });
let bundle = new FluentBundle('en');
let chosen = 'en';

export const language = (): string => chosen;

export const languages = Object.keys(files).map(path => path.slice('../words/'.length, -'.ftl'.length));

/** Returns the first of the preferred languages that is available, or English. */
export function chooseLanguage(preferred: readonly string[]): string {
  for (const language of preferred) {
    const base = language.split('-')[0] as string;
    if (languages.includes(language)) return language;
    if (languages.includes(base)) return base;
  }
  return 'en';
}

/** Loads a language. Falls back to the other languages, because an offline browser may have cached only one of them. */
export async function loadLanguage(
  preferred: string,
  others = languages.filter(other => other !== preferred),
): Promise<void> {
  const regional = navigator.languages.find(language => language.startsWith(preferred)) ?? preferred;
  bundle = new FluentBundle(regional, { useIsolating: false });
  chosen = document.documentElement.lang = preferred;
  setLocale(regional);
  try {
    await loadTranslations(files);
  } catch (error) {
    if (!others[0]) throw error;
    await loadLanguage(others[0], others.slice(1));
  }
}

/** Adds the translations of a chunk. A chunk that is not translated falls back to English. */
export async function loadTranslations(files: Files): Promise<void> {
  const pathOf = (language: string) => Object.keys(files).find(path => path.endsWith(`/${language}.ftl`));
  const text = await files[pathOf(chosen) ?? pathOf('en') ?? '']?.();
  if (text) bundle.addResource(new FluentResource(text));
}

/** Returns the translation for a refusal's reason, or an empty string if the server's message should be used. */
export function translateReason(reason: string): string {
  const id = `refused-${reason.toLowerCase().replaceAll('_', '-')}`;
  return bundle.hasMessage(id) ? t(id) : '';
}

export function t(id: string, args?: Record<string, string | number>): string {
  const pattern = bundle.getMessage(id)?.value;
  return pattern ? bundle.formatPattern(pattern, args) : id;
}
