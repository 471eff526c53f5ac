// Rings in one of the user's tabs when a call starts in a DM or group DM.
import { X } from 'lucide';
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { clusterNow } from '../../shared/clock.ts';
import { isDm } from '../../shared/messages.ts';
import { wantsQuiet } from '../notify.ts';
import { showError } from '../room/actions.ts';
import { titleOf } from '../room/title.tsx';
import { route } from '../route.ts';
import { incomingCall, personOf, request, roomOf } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { join } from './join.tsx';

const RING_SECONDS = 30;
const TONE_EVERY_SECONDS = 3;

function stop(): void {
  incomingCall.value = undefined;
}

export function Ringing(): VNode | null {
  const event = incomingCall.value;
  const room = roomOf(event?.room ?? '').value;
  const leftMs = Date.parse(event?.time ?? '') + RING_SECONDS * 1000 - clusterNow();
  // Do not ring for a call that was read on another device. The open room is exempt, as it is marked read immediately.
  const isSeen = room && room.read >= Number(event?.seq) && (route()[1] !== room.id || document.hidden);
  const rings = room && isDm(room) && room.notify !== 'ROOM_NOTIFY_NOTHING' && leftMs > 0 && !isSeen && !wantsQuiet();
  useEffect(() => (rings ? ring(leftMs) : undefined), [event, rings]);
  if (!event || !rings) return null;
  const decline = (): void => {
    stop();
    request('MessageService/SendMessage', { room: room.id, text: t('call-later-text') }).catch(showError);
  };
  const title = t('call-from', { name: nameOf(personOf(event.sender ?? '').value) });
  return (
    <section class="ringing" aria-label={title}>
      <Avatar id={event.sender ?? ''} />
      <p role="alert">
        <strong>{title}</strong>
        {room.peers && <small>{titleOf(room)}</small>}
      </p>
      <button type="button" class="icon-button" aria-label={t('call-ignore')} title={t('call-ignore')} onClick={stop}>
        <Icon of={X} />
      </button>
      <footer>
        <button type="button" class="button" onClick={decline}>
          {t('call-later')}
        </button>
        <button type="button" class="button primary" onClick={() => void join(event)}>
          {t('call-join')}
        </button>
      </footer>
    </section>
  );
}

/**
 * Plays the ringtone, and returns a function that stops it. All tones are scheduled in advance, because browsers
 * throttle timers in hidden tabs.
 */
function ring(milliseconds: number): () => void {
  const end = setTimeout(stop, milliseconds);
  const audio = new AudioContext();
  const tone = new OscillatorNode(audio);
  const volume = new GainNode(audio, { gain: 0 });
  for (let second = 0; second * 1000 < milliseconds; second += TONE_EVERY_SECONDS) {
    tone.frequency.setValueAtTime(660, second).setValueAtTime(880, second + 0.25);
    volume.gain.setTargetAtTime(0.12, second, 0.01).setTargetAtTime(0, second + 0.45, 0.1);
  }
  tone.connect(volume).connect(audio.destination);
  tone.start();
  return () => {
    clearTimeout(end);
    void audio.close();
  };
}
