import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import type { Download } from 'playwright-core';
import { program } from './cluster.ts';

/**
 * Verifies a downloaded export as a recipient would, and with a reader that shares no code with Hansard. Returns the
 * contents of its files by path.
 */
export async function verifiedExport(download: Download): Promise<Map<string, string>> {
  const scratch = mkdtempSync(join(tmpdir(), 'hansard-export-'));
  const folder = join(scratch, basename(download.suggestedFilename(), '.zip'));
  const run = (command: string, ...options: string[]): string => execFileSync(command, options, { encoding: 'utf8' });
  try {
    run('python3', '-m', 'zipfile', '-e', await download.path(), scratch);
    run(program, 'audit', 'verify', folder);
    run('python3', '-B', '../tests/reader/export.py', folder);
    const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter(entry => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name));
    return new Map(paths.map(path => [relative(folder, path), readFileSync(path, 'utf8')]));
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
