// A search field above a list of results. The arrow keys move the selection, and Enter picks it.
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { t } from '../words.ts';
import { isComposing } from './keys.ts';

export interface ChoiceItem {
  key: string;
  /** A heading above the first item of each group. */
  group?: string;
  content: ComponentChildren;
  pick: () => void;
}

interface Props {
  label: string;
  query: string;
  onQuery: (query: string) => void;
  items: ChoiceItem[];
}

export function Choice({ label, query, onQuery, items }: Props): VNode {
  const id = useId();
  const [at, setAt] = useState(0);
  const chosen = Math.min(at, items.length - 1);
  // Reset the selection: the picked item leaves the list, and Enter must not pick the item that takes its place.
  const take = (item: ChoiceItem | undefined): void => {
    setAt(0);
    item?.pick();
  };
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current?.focus(), []);
  useEffect(() => {
    document.getElementById(`${id}${chosen}`)?.scrollIntoView({ block: 'nearest' });
  }, [id, chosen]);
  const key = (event: KeyboardEvent): void => {
    if (isComposing(event)) return;
    const to = { ArrowDown: chosen + 1, ArrowUp: chosen - 1 }[event.key];
    if (to !== undefined && items.length) {
      event.preventDefault();
      setAt((to + items.length) % items.length);
    } else if (event.key === 'Enter') {
      event.preventDefault();
      take(items[chosen]);
    }
  };
  return (
    <div class="choice">
      <input
        ref={field}
        type="text"
        role="combobox"
        aria-label={label}
        placeholder={label}
        aria-expanded={items.length > 0}
        aria-controls={id}
        aria-activedescendant={items.length ? `${id}${chosen}` : undefined}
        autocomplete="off"
        value={query}
        onInput={event => {
          setAt(0);
          onQuery(event.currentTarget.value);
        }}
        onKeyDown={key}
      />
      <div id={id} role="listbox" aria-label={label}>
        {items.map(({ key, group, content }, index) => (
          <div key={key} role="presentation">
            {group && group !== items[index - 1]?.group && <p class="group">{group}</p>}
            {/* biome-ignore lint/a11y/useKeyWithClickEvents: the text field handles the keys */}
            {/* biome-ignore lint/a11y/useFocusableInteractive: the focus stays in the field */}
            <div
              id={`${id}${index}`}
              role="option"
              class="option"
              aria-selected={index === chosen}
              onPointerMove={() => index !== chosen && setAt(index)}
              // Keep the focus in the field for the next search.
              onMouseDown={event => event.preventDefault()}
              onClick={() => take(items[index])}
            >
              {content}
            </div>
          </div>
        ))}
      </div>
      {query && !items.length && <p class="quiet">{t('nothing-found')}</p>}
    </div>
  );
}
