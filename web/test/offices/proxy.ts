// One loopback address that can be pointed at another router, like a company's DNS name.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export async function startProxy(first: string) {
  let target = new URL(first);
  let isPaused = false;
  const sockets = new Set<Socket>();
  const forward = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from.on('error', () => to.destroy());
    from.on('close', () => sockets.delete(from));
    from.pipe(to);
  };
  const disconnect = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  const server = createServer(browser => {
    if (isPaused) return void browser.destroy();
    const router = connect(Number(target.port), target.hostname);
    forward(browser, router);
    forward(router, browser);
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    pointAt(address: string): void {
      target = new URL(address);
      disconnect();
    },
    /** Drops all connections, and refuses new ones until `resume`. */
    pause(): void {
      isPaused = true;
      disconnect();
    },
    resume(): void {
      isPaused = false;
    },
    close(): void {
      server.close();
      disconnect();
    },
  };
}
