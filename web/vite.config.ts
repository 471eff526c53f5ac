import preact from '@preact/preset-vite';
import { defineConfig } from 'vite';
import { licences } from './build/licences.ts';
import { serviceWorker } from './build/service-worker.ts';

// `npm run dev` serves changes immediately, and proxies to a running cluster: HANSARD=http://127.0.0.1:7501 npm run dev
const cluster = process.env.HANSARD ?? 'http://127.0.0.1:7501';
const proxy = { '/v1': { target: cluster, ws: true }, '/hooks': { target: cluster } };
// Mirrors the content security policy that routers send.
const policy =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob: data:; connect-src 'self' ws: http:; font-src 'self'; " +
  "media-src 'self' blob:; worker-src 'self'; manifest-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'; " +
  "require-trusted-types-for 'script'; trusted-types hansard";

/** Names a chunk's file. Translations and emoji are separate files for each language. */
function nameOf({ facadeModuleId }: { facadeModuleId?: string | null }): string {
  if (!facadeModuleId) return 'assets/common-[hash].js';
  const kind =
    /([\w-]+)\/words\//.exec(facadeModuleId)?.[1]?.replace('src', 'words') ??
    /src\/(emoji)\//.exec(facadeModuleId)?.[1];
  return kind ? `assets/${kind}-[name]-[hash].js` : 'assets/[name]-[hash].js';
}

/**
 * Each extra file in the first visit costs headers and compresses worse. The entry stays separate, because it awaits
 * its translations.
 */
const groups = [
  { name: 'opening', tags: ['$initial' as const], test: (id: string) => !/(\.html|main\.tsx)$/.test(id) },
  { name: 'files', test: /src\/(page\/files\/(files|shown|tray|uploads|opened)|model\/size|shared\/files)\.tsx?$/ },
];

export default defineConfig({
  plugins: [preact(), licences(), serviceWorker()],
  // Routers answer OPTIONS themselves.
  server: { proxy, cors: false },
  preview: { proxy, cors: false, headers: { 'content-security-policy': policy } },
  worker: { format: 'es' },
  build: {
    target: ['chrome123', 'firefox121', 'safari17.5'],
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    rolldownOptions: {
      output: {
        chunkFileNames: nameOf,
        // PDF.js loads its decoders by their original names.
        assetFileNames: ({ names: [name] }) =>
          name?.includes('_nowasm_') ? 'assets/pdf-[hash]/[name][extname]' : 'assets/[name]-[hash][extname]',
        codeSplitting: { groups },
      },
    },
  },
});
