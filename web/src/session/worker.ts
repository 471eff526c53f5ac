// Hosts the session in a SharedWorker for all tabs, or in a per-tab Worker if shared workers are unsupported. A
// worker's timers are not throttled while the pages are hidden.
import type { ToWorker } from '../shared/messages.ts';
import { type Port, Session } from './session.ts';

const home = `${self.location.protocol === 'https:' ? 'wss' : 'ws'}://${self.location.host}/v1/connect`;
const session = new Session(home);

function join(port: Pick<MessagePort, 'postMessage' | 'onmessage'>): void {
  const page: Port = { post: message => port.postMessage(message) };
  session.join(page);
  port.onmessage = ({ data }: MessageEvent<ToWorker>) => void session.onPageMessage(page, data);
}

if ('onconnect' in self) {
  self.onconnect = (event: MessageEvent) => join(event.ports[0] as MessagePort);
} else {
  join(self as unknown as MessagePort);
}
