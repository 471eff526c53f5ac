// Writes sw.js: the service worker with the names of the built files, and a version that changes with any of them.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Plugin } from 'vite';

const SOURCE = 'src/shell/service-worker.js';
const SHARED = /common-/;
/** Read when somebody wants them, and not before. */
const LATER = /busiest-|emoji-|more-|offices-|operate-|record-|rules-|waiting-|\.txt$|\.html$/;

export function serviceWorker(): Plugin {
  return {
    name: 'service-worker',
    enforce: 'post',
    generateBundle(_options, bundle) {
      const hash = createHash('sha256');
      for (const file of Object.values(bundle)) hash.update(file.type === 'chunk' ? file.code : file.source);
      // What several parts share is read with the first of them.
      const names = new Set(Object.keys(bundle).filter(name => !LATER.test(name) && !SHARED.test(name)));
      for (const name of names) {
        const file = bundle[name];
        if (file?.type === 'chunk') for (const shared of file.imports) names.add(shared);
      }
      const files = ['/', '/icon.svg', ...[...names].map(name => `/${name}`).sort()];
      const source = readFileSync(SOURCE, 'utf8')
        .replace("'VERSION'", JSON.stringify(hash.digest('hex').slice(0, 12)))
        .replace("['FILES']", JSON.stringify(files));
      this.emitFile({ type: 'asset', fileName: 'sw.js', source });
    },
  };
}
