// Shows which export an import request is for, so that the approver can compare it with their own copy.
import { Fragment, type VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ImportJson, ImportManifestJson } from '../../gen/hansard/v1/import_pb.ts';
import { fullDateTimeOf, numberOf } from '../../model/time.ts';
import { readPages } from '../paging.ts';
import { isOfficer, isOperator } from '../server.ts';
import { stripBidi } from '../ui/name.ts';
import { t } from '../words.ts';

/** Renders nothing if the user may see only the export's source. */
export function ImportManifest({ manifest }: { manifest: ImportManifestJson }): VNode | null {
  const { fileName = '', workspace = '', sha256, mappingSha256, first, last } = manifest;
  if (!sha256) return null;
  const count = (value = '0'): string => numberOf(Number(value));
  const time = (value = ''): string => fullDateTimeOf(Date.parse(value));
  const facts: [string, string | VNode | undefined][] = [
    ['import-file', stripBidi(fileName)],
    ['import-workspace', stripBidi(workspace)],
    ['import-sha256', <code key="file">{sha256}</code>],
    ['import-mapping', <code key="mapping">{mappingSha256}</code>],
    ['import-matched', count(manifest.matchedUsers)],
    ['import-unmatched', count(manifest.unmatchedUsers)],
    ['import-rooms', count(manifest.rooms)],
    ['import-messages', count(manifest.messages)],
    ['import-files', count(manifest.files)],
    ['import-first', first && time(first)],
    ['import-last', last && time(last)],
  ];
  return (
    <dl class="facts import-manifest">
      {facts
        .filter(([, value]) => value)
        .map(([label, value]) => (
          <Fragment key={label}>
            <dt>{t(label)}</dt>
            <dd>{value}</dd>
          </Fragment>
        ))}
    </dl>
  );
}

/** Says what a withdrawal does. Those who can approve it also see which export the import was. */
export function Withdrawal({ number }: { number: string }): VNode {
  const [manifest, setManifest] = useState<ImportManifestJson>();
  const canApprove = isOperator.value || isOfficer.value;
  useEffect(() => {
    if (!canApprove) return;
    readPages<ImportJson>('ImportService/ListImports', 'imports', {}).then(
      imports => setManifest(imports.find(other => other.number === number)?.manifest),
      () => undefined,
    );
  }, [number, canApprove]);
  return (
    <>
      <p>{t('withdrawal-effects')}</p>
      {manifest && <ImportManifest manifest={manifest} />}
    </>
  );
}
