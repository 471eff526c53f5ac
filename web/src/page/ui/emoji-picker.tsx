// The emoji picker, with groups and search. Its data is loaded when it is first opened.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { findEmoji } from '../../model/emoji.ts';
import { hasLevel3 } from '../server.ts';
import { me, personOf } from '../session.ts';
import { t } from '../words.ts';
import { EmojiOf } from './custom-emoji.tsx';
import { type EmojiGroup, readEmoji } from './emoji-list.ts';
import { isComposing } from './keys.ts';

const MAX_RESULTS = 120;
/** Only the custom group can exceed this, and each of its emoji needs a fetch. "Show more" adds as many again. */
const MAX_PER_GROUP = 500;

export function EmojiPicker({ onPick, onlyUnicode }: { onPick: (emoji: string) => void; onlyUnicode?: true }): VNode {
  const [groups, setGroups] = useState<EmojiGroup[]>([]);
  const [group, setGroup] = useState(0);
  const [query, setQuery] = useState('');
  const [steps, setSteps] = useState(1);
  useEffect(() => {
    readEmoji().then(
      all => setGroups(all.filter(({ icon }) => !onlyUnicode || !icon.startsWith(':'))),
      () => undefined,
    );
  }, []);

  const word = query.trim().toLowerCase();
  const all = groups.flatMap(({ emoji }) => emoji);
  const matching = word ? findEmoji(all, word, all.length) : (groups[group]?.emoji ?? []);
  const found = matching.slice(0, steps * (word ? MAX_RESULTS : MAX_PER_GROUP));

  return (
    <div class="emoji-picker">
      <input
        type="search"
        placeholder={t('find-emoji')}
        aria-label={t('find-emoji')}
        value={query}
        onInput={event => setQuery(event.currentTarget.value)}
        onKeyDown={event => {
          const first = found[0];
          if (event.key !== 'Enter' || isComposing(event)) return;
          // The composer that receives the emoji would otherwise also receive the Enter key.
          event.preventDefault();
          if (first) onPick(first[0]);
        }}
      />
      <div class="emoji-groups">
        {groups.map(({ icon, emoji }, at) => (
          <button
            key={icon}
            type="button"
            aria-pressed={!word && at === group}
            aria-label={emoji[0]?.[1] ?? icon}
            onClick={() => {
              setQuery('');
              setGroup(at);
            }}
          >
            <EmojiOf text={icon} />
          </button>
        ))}
      </div>
      <div class="emoji-grid">
        {found.map(([emoji, name]) => (
          <button key={emoji} type="button" title={name} aria-label={name} onClick={() => onPick(emoji)}>
            <EmojiOf text={emoji} />
          </button>
        ))}
      </div>
      {matching.length > found.length && (
        <button type="button" class="link" onClick={() => setSteps(steps + 1)}>
          {t('more-found')}
        </button>
      )}
      {word && !found.length && <p class="quiet">{t('nothing-found')}</p>}
      {!onlyUnicode && hasLevel3.value && personOf(me.value).value?.zone !== 'ZONE_OUTSIDE' && (
        <a href="/directory?tab=emoji">{t('add-emoji')}</a>
      )}
    </div>
  );
}
