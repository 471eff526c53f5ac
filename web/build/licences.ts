// Writes licences.txt, with the licences of the bundled libraries.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from 'vite';

/** Packages whose data was copied into our source files. */
const COPIED = ['emojibase-data'];
/** Packages that contain another project's code, with the file of its licence. */
const NESTED: Record<string, string> = { 'pdfjs-dist': 'wasm/LICENSE_JBIG2' };

export function licences(): Plugin {
  return {
    name: 'licences',
    generateBundle(_options, bundle) {
      const modules = Object.values(bundle).flatMap(file => (file.type === 'chunk' ? Object.keys(file.modules) : []));
      const used = modules
        .map(id => /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(id)?.[1])
        .filter(name => name !== undefined);
      const names = [...new Set([...used, ...COPIED])].sort();
      this.emitFile({ type: 'asset', fileName: 'licences.txt', source: names.map(licenceOf).join('\n') });
    },
  };
}

function licenceOf(name: string): string {
  const folder = join('node_modules', name);
  const { version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Record<string, string>;
  const files = [readdirSync(folder).find(file => /^licen[cs]e/i.test(file)), NESTED[name]];
  const texts = files.filter(file => file !== undefined).map(file => readFileSync(join(folder, file), 'utf8').trim());
  const text = texts.join('\n\n') || `Licence: ${license}`;
  return `${name} ${version}\n${'='.repeat(70)}\n${text}\n`;
}
