// Writes sw.js: the service worker with the names of the built files, and a version that changes with any of them.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { minifySync, type Plugin, transformWithOxc } from 'vite';

const SOURCE = 'src/shell/service-worker.js';
const PUSH = 'src/shell/push.ts';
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
      const { code } = await transformWithOxc(readFileSync(PUSH, 'utf8'), PUSH);
      // The service worker is no module, and within a function names can be shortened.
      const push = minifySync('push.js', `(() => {${code.replace('export {};', '')}})()`).code;
      this.emitFile({ type: 'asset', fileName: 'sw.js', source: source + push });
    },
  };
}
