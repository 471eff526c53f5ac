import type { FunctionComponent, VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { checkForNewRelease } from '../release.ts';
import { showError } from '../room/actions.ts';
import { t } from '../words.ts';
import { Empty, Loading } from './states.tsx';

/** Returns a component that is loaded on first use. With `isPiece`, nothing is rendered while it loads. */
export function lazy<Props extends object>(
  load: () => Promise<FunctionComponent<Props>>,
  isPiece = false,
): FunctionComponent<Props> {
  let loaded: FunctionComponent<Props> | undefined;
  return function Lazy(props: Props): VNode | null {
    const [state, setState] = useState<'loading' | 'loaded' | 'missing'>('loading');
    useEffect(() => {
      if (loaded) return;
      load().then(
        page => {
          loaded = page;
          setState('loaded');
        },
        (error: unknown) => {
          setState('missing');
          void checkForNewRelease();
          if (isPiece) showError(error);
        },
      );
    }, []);
    const Loaded = loaded;
    if (Loaded) return <Loaded {...props} />;
    if (isPiece) return null;
    if (state !== 'missing') return <Loading />;
    return (
      <Empty title={t('part-missing')} text={t('part-missing-text')}>
        <button type="button" class="button primary" onClick={() => location.reload()}>
          {t('reload')}
        </button>
      </Empty>
    );
  };
}
