// Generates sw.js: the service worker, with the list of files to cache and a version hash of all built files.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { build, type Plugin } from 'vite';

const SOURCE = 'src/shell/service-worker.js';
const BACKGROUND = 'src/shell/background.ts';
/** The chunks needed to read and write offline. They are precached with their imports; other chunks load on demand. */
const PRECACHED = /^assets\/(index|opening|worker|words|files)-/;

export function serviceWorker(): Plugin {
  return {
    name: 'service-worker',
    enforce: 'post',
    async generateBundle(_options, bundle) {
      const hash = createHash('sha256');
      for (const file of Object.values(bundle)) hash.update(file.type === 'chunk' ? file.code : file.source);
      const names = new Set(Object.keys(bundle).filter(name => PRECACHED.test(name)));
      for (const name of names) {
        const file = bundle[name];
        if (file?.type === 'chunk') for (const shared of file.imports) names.add(shared);
      }
      const files = ['/', '/icon.svg'];
      const words: Record<string, string[]> = {};
      for (const name of [...names].sort()) {
        const file = bundle[name];
        const language = file?.type === 'chunk' && /([\w-]+)\.ftl/.exec(file.facadeModuleId ?? '')?.[1];
        if (language) words[language] = [...(words[language] ?? []), `/${name}`];
        else files.push(`/${name}`);
      }
      const source = readFileSync(SOURCE, 'utf8')
        .replace("'VERSION'", JSON.stringify(hash.digest('hex').slice(0, 12)))
        .replace("['FILES']", JSON.stringify(files))
        .replace("['WORDS']", JSON.stringify(words));
      // Strip comments and indentation to keep the first visit small.
      const code = source.replace(/^ *(\/\/.*\n|\/\*\*.*\*\/\n)?/gm, '') + (await bundled(BACKGROUND));
      this.emitFile({ type: 'asset', fileName: 'sw.js', source: code });
    },
  };
}

/** Bundles `entry` as an IIFE, because the service worker is not an ES module. */
async function bundled(entry: string): Promise<string> {
  const built = await build({
    configFile: false,
    logLevel: 'error',
    build: { write: false, lib: { entry, name: 'background', formats: ['iife'] } },
  });
  return [built]
    .flat()
    .map(result => ('output' in result ? result.output[0].code : ''))
    .join('');
}
