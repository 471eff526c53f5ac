// Writes sw.js: the service worker with the names of the built files, and a version that changes with any of them.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { build, type Plugin } from 'vite';

const SOURCE = 'src/shell/service-worker.js';
const BACKGROUND = 'src/shell/background.ts';
/** What it takes to read and write without a network, with all that it imports. The rest is read when somebody wants it. */
const FIRST = /^assets\/(index|opening|worker|words|files)-/;

export function serviceWorker(): Plugin {
  return {
    name: 'service-worker',
    enforce: 'post',
    async generateBundle(_options, bundle) {
      const hash = createHash('sha256');
      for (const file of Object.values(bundle)) hash.update(file.type === 'chunk' ? file.code : file.source);
      const names = new Set(Object.keys(bundle).filter(name => FIRST.test(name)));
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
      // Comments and indents would weigh on every first visit.
      const code = source.replace(/^ *(\/\/.*\n|\/\*\*.*\*\/\n)?/gm, '') + (await bundled(BACKGROUND));
      this.emitFile({ type: 'asset', fileName: 'sw.js', source: code });
    },
  };
}

/** As one function, since the service worker is no module. */
async function bundled(entry: string): Promise<string> {
  const built = await build({
    configFile: false,
    logLevel: 'error',
    build: { write: false, lib: { entry, name: 'background', formats: ['iife'] } },
  });
  return [built]
    .flat()
    .map(one => ('output' in one ? one.output[0].code : ''))
    .join('');
}
