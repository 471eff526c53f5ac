// The user's single session, shared by all pages that use this worker.

import type { CommitJson } from '../gen/hansard/v1/room_pb.ts';
import type { ConnectResponseJson, WelcomeJson } from '../gen/hansard/v1/session_pb.ts';
import { forgetFiles } from '../shared/files.ts';
import { type EventJson, merge, type ToPage, type ToWorker, type Update } from '../shared/messages.ts';
import {
  clearCaches,
  dropUnsent,
  forgetMessages,
  forgetPerson,
  readLastVisit,
  saveLastVisit,
  saveUnsent,
} from '../shared/store.ts';
import { Calls } from './calls.ts';
import { type Fault, Refused, UNAUTHENTICATED } from './fault.ts';
import { Link, type Token } from './link.ts';
import { changedLists, emptyLists, forgetChanged } from './lists.ts';
import { Outbox } from './outbox.ts';
import { OwnPresence } from './presence.ts';
import { Provisional, REDACT } from './provisional.ts';
import { Rooms } from './rooms.ts';
import { TokenSource } from './token.ts';

/** How often a stale room list is refreshed while a page is visible. A current list is updated by pushes. */
const RETRY_MS = 15_000;
const RELOAD_SPREAD_MS = 10_000;
/** The first feature level with SyncRooms. */
const SYNC_LEVEL = 4;
/** The first feature level at which a follow can skip joins. */
const SKIP_JOINS_LEVEL = 5;
/** Disconnections shorter than this are not shown as offline. */
const OFFLINE_DELAY_MS = 1500;
const BATCH_MS = 12;
/** The delay between a change and saving the room list for the next visit. */
const SAVE_DELAY_MS = 2000;
/**
 * Visible pages send a heartbeat within `VISIBLE_TIMEOUT_MS`, and hidden pages once a minute. A page that is silent for
 * longer has crashed or is frozen.
 */
const VISIBLE_TIMEOUT_MS = 10_000;
const PAGE_TIMEOUT_MS = 300_000;
/** How long to wait for a page to confirm that it will show a notification. */
const NOTIFY_TIMEOUT_MS = 2000;
const NOT_SIGNED_IN: Fault = { code: UNAUTHENTICATED, reason: 'TOKEN_MISSING', message: '' };
/** Makes a page that has missed the first sync load the lists that the sync would have reported. */
const LISTS: Update = { savedChanged: true, scheduledChanged: true, unacknowledgedChanged: true, threadsChanged: true };

export interface Port {
  post(message: ToPage): void;
}

interface Page {
  port: Port;
  visible: boolean;
  /** The room that has the focus. */
  viewedRoom: string;
  idle: boolean;
  /** When the page last sent a message. A page that crashes does not send `leave`. */
  lastMessageAt: number;
  /** The rooms that the page shows. */
  watched: Set<string>;
  pending: Update;
}

export class Session {
  private readonly pages = new Map<Port, Page>();
  private readonly tokens = new TokenSource();
  private readonly calls = new Calls(
    frame => this.link.send(frame),
    () => this.halted(),
  );
  private readonly rooms: Rooms;
  private readonly outbox: Outbox;
  private readonly provisional: Provisional = new Provisional(this.calls, {
    save: entry => saveUnsent(entry).catch(() => undefined),
    drop: id => dropUnsent(id).catch(() => undefined),
    changed: () => this.broadcast({ provisional: this.provisional.marks() }),
    failed: entry => {
      // The outbox may still wait for the event of the lost copy.
      this.outbox.forget(entry.id);
      this.outbox.add(entry);
    },
  });
  private readonly link: Link;
  private readonly presence = new Map<string, { availability: string; until: number }>();
  private state: Update['link'] = 'connecting';
  private fault: Update['fault'];
  private me = '';
  private routers: string[] = [];
  private office: Update['office'];
  private level = 0;
  private lists = emptyLists();
  private hasStarted = false;
  private hasConnected = false;
  private listed = false;
  private readonly ownPresence = new OwnPresence(presence => this.link.send({ presence }));
  private readonly restored = this.restore();
  private saveTimer: ReturnType<typeof setTimeout> | undefined;
  private batchTimer: ReturnType<typeof setTimeout> | undefined;
  private offlineTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(home: string) {
    this.link = new Link(home, 'hansard-web/1', fresh => this.tokens.get(fresh), {
      up: welcome => {
        this.setLevel(welcome);
        void this.up(welcome);
      },
      frame: frame => this.onFrame(frame),
      down: () => this.down(),
      signedOut: fault => this.signedOut(fault),
      halted: () => this.halted(),
    });
    this.rooms = new Rooms(
      this.calls,
      frame => this.link.send(frame),
      room => [...this.pages.values()].some(page => page.watched.has(room)),
      {
        changed: room => {
          this.broadcast({ rooms: [room] });
          this.scheduleSave();
        },
        // Requests for read confirmation come and go with their rooms.
        added: () => this.broadcast({ unacknowledgedChanged: true }),
        gone: room => this.broadcast({ gone: [room], unacknowledgedChanged: true }),
        received: (room, { event, gap }) => {
          if (event) this.outbox.onEvent(event, this.me);
          this.provisional.observe({ events: event ? [event] : [], gaps: gap ? [gap] : [] });
          const wasMissed = Number(event?.seq) <= (this.rooms.get(room)?.head ?? 0);
          for (const page of this.pages.values()) {
            // Erased messages may appear in any list, so every page gets those events.
            if (page.watched.has(room) || event?.goneSeqs?.length)
              this.queueUpdate(page, { events: [event ? { room, event, wasMissed } : { room, gap }] });
          }
          if (event && this.changesUnacknowledged(event)) this.broadcast({ unacknowledgedChanged: true });
          if (event?.kind === 'message' && event.sender !== this.me && !event.imported && !wasMissed)
            void this.notify(event);
        },
        overtaken: message => void (message.sender !== this.me && this.notify(message)),
        reset: room => this.broadcast({ reset: [room] }),
        settled: (room, seq) => this.outbox.settle(room, seq),
        erased: (room, seqs) => {
          void forgetMessages(room, seqs).catch(() => undefined);
          // A failover puts the room's scheduled messages on hold.
          if (!seqs && this.lists.scheduledChanged !== '') this.broadcast({ scheduledChanged: true });
        },
      },
    );
    this.outbox = new Outbox(
      this.calls,
      room => this.rooms.cursor(room),
      () => {
        const unsent = this.outbox.list();
        // Pages read their scheduled messages now, and again when this one has left the outbox.
        if (unsent.some(({ body, refused }) => !refused && (body.sendAt || body.cancels)))
          this.broadcast({ scheduledChanged: true });
        this.broadcast({ unsent });
      },
      this.provisional,
    );
    setInterval(() => {
      for (const { port, lastMessageAt } of this.pages.values())
        if (performance.now() - lastMessageAt > PAGE_TIMEOUT_MS) this.pages.delete(port);
      this.updateIdle();
      const isStale = this.rooms.isStale || this.office?.alone;
      if (isStale && this.link.isUp && [...this.pages.values()].some(page => page.visible)) void this.refresh(false);
    }, RETRY_MS);
    self.addEventListener('online', () => this.link.wake());
  }

  join(port: Port): void {
    this.pages.set(port, {
      port,
      visible: true,
      viewedRoom: '',
      idle: false,
      lastMessageAt: performance.now(),
      watched: new Set(),
      pending: {},
    });
  }

  async onPageMessage(port: Port, message: ToWorker): Promise<void> {
    const page = this.pages.get(port);
    if (!page) return;
    page.lastMessageAt = performance.now();
    switch (message.do) {
      case 'alive':
        return page.port.post({ alive: true });
      case 'begin':
        return this.begin(page, message);
      case 'call':
        return this.callFor(page, message);
      case 'token':
        return page.port.post({
          answer: message.id,
          body: [tokenOf(await this.tokens.get(false)), this.link.alternate],
        });
      case 'send':
        this.outbox.add(message.unsent);
        return this.queueUpdate(page, { taken: [message.unsent.id] });
      case 'forget':
        return this.outbox.forget(message.id);
      case 'watch':
        page.watched.add(message.room);
        await this.restored;
        return this.rooms.watch(message.room, message.after);
      case 'unwatch':
        page.watched.delete(message.room);
        return;
      case 'typing':
        this.link.send({ typing: { room: message.room } });
        return;
      case 'presence':
        return this.ownPresence.choose(message.availability, message.until);
      case 'look':
        page.visible = message.visible;
        page.viewedRoom = message.sees;
        page.idle = message.idle;
        if (message.visible) this.link.wake();
        return this.updateIdle();
      case 'refresh':
        return this.refresh();
      case 'sign-out':
        return this.signOut();
      case 'leave':
        this.pages.delete(port);
        return this.updateIdle();
    }
  }

  private updateIdle(): void {
    // The only page may be reloading.
    if (this.pages.size) this.ownPresence.setIdle([...this.pages.values()].every(page => page.idle));
  }

  /** Restores the cached state, so that rooms can be read and written to before the network is available. */
  private async restore(): Promise<void> {
    const last = await readLastVisit().catch(() => undefined);
    if (!last || this.me) return;
    this.me = this.rooms.me = last.person;
    this.rooms.restore(last.rooms);
    this.listed = true;
    await this.outbox.load(last.person);
  }

  private scheduleSave(): void {
    this.saveTimer ??= setTimeout(() => {
      this.saveTimer = undefined;
      if (this.me && this.listed)
        void saveLastVisit({ person: this.me, rooms: this.rooms.list() }).catch(() => undefined);
    }, SAVE_DELAY_MS);
  }

  private async begin(page: Page, { token, signedIn }: Extract<ToWorker, { do: 'begin' }>): Promise<void> {
    await this.restored;
    if (signedIn) this.tokens.forget();
    const isOther = this.tokens.setPasted(token) || signedIn;
    if (isOther) this.link.end();
    this.queueUpdate(page, {
      link: this.state,
      fault: this.fault,
      me: this.me,
      routers: this.routers,
      office: this.office,
      level: this.level,
      rooms: this.rooms.list(),
      listed: this.listed,
      ...(this.hasConnected && LISTS),
      unsent: this.outbox.list(),
      provisional: this.provisional.marks(),
      presence: [...this.presence] as Update['presence'] & object,
    });
    if (isOther || this.state === 'signed-out' || this.state === 'notice' || !this.hasStarted) {
      this.hasStarted = true;
      this.fault = undefined;
      this.setState('connecting');
      this.startOfflineTimer();
      this.link.begin();
    }
  }

  private startOfflineTimer(): void {
    clearTimeout(this.offlineTimer);
    this.offlineTimer = setTimeout(() => this.setState('offline'), OFFLINE_DELAY_MS);
  }

  private async callFor(page: Page, message: Extract<ToWorker, { do: 'call' }>): Promise<void> {
    const { id, method, body, once } = message;
    const isList = /\/List(Saved|Scheduled|Unacknowledged|Drafts)$/.test(method);
    try {
      const { room = '', requestId = '', ...fields } = body as Record<string, string>;
      const { seq, targetSeq } = fields;
      // A failover may happen before the response arrives, and must not bring the message back.
      if (method === REDACT) this.provisional.deleted(room, [targetSeq]);
      type CallResponse = { commit?: CommitJson; events?: EventJson[]; nextPageToken?: string; incomplete?: boolean };
      const response = await this.calls.call<CallResponse>(method, body, once);
      // A list version covers only the first page, so forget the versions if a list is longer or incomplete.
      if (isList && (response.nextPageToken || response.incomplete)) this.lists = {};
      if (/\/List(History|Thread)$/.test(method)) this.provisional.observe(response);
      if (response.commit?.provisional) {
        const sent = { id: requestId, person: this.me, room, method, body: fields, written: Date.now() };
        void this.provisional.acknowledged(sent, response.commit);
      }
      page.port.post({ answer: id, body: response });
      if (method === 'MessageService/MarkRead') this.rooms.readUpTo(room, Number(seq));
      if (method === 'MessageService/MarkUnread') this.rooms.markUnread(room, Number(seq));
      if (/\/(MarkRepliesRead|MarkMentionRead|FollowThread)$/.test(method)) {
        this.rooms.recount(room);
        this.broadcast({ threadsChanged: true });
      }
      // Routers notify only the user's other sessions, and all tabs share this session.
      if (method === 'MessageService/SaveMessage') this.broadcast({ savedChanged: true });
      if (/\/(ScheduleMessage|CancelScheduled)$/.test(method)) this.broadcast({ scheduledChanged: true });
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (isList) this.lists = {};
      page.port.post({ answer: id, fault: error.fault });
    }
  }

  /** Catches up after changes may have been missed. */
  private async resync(): Promise<void> {
    await this.refresh();
    const update = changedLists(this.lists, this.rooms.listVersions);
    // Threads are read only while a page shows them.
    for (const page of this.pages.values()) this.queueUpdate(page, { ...update, threadsChanged: true, synced: true });
  }

  private refresh(repeat = true): Promise<void> {
    // The pong reports whether the office is isolated.
    if (this.office) this.link.send({ ping: {} });
    return this.rooms.refresh(repeat).then(
      () => {
        this.listed = true;
        this.broadcast({ listed: true });
      },
      // The list is now stale, and will be refreshed again.
      () => undefined,
    );
  }

  private async up({ person = '', alternates = [], site = '', hasHomes, alone }: WelcomeJson): Promise<void> {
    clearTimeout(this.offlineTimer);
    this.routers = alternates.map(address => new URL(address.replace(/^ws/, 'http')).origin);
    this.office = hasHomes ? { site, alone } : undefined;
    // The room list reports which rooms are unreachable.
    this.calls.onStale = this.office && (() => void this.rooms.refresh(false).catch(() => undefined));
    this.broadcast({ routers: this.routers, office: this.office });
    if (person !== this.me) {
      // The previous user may not have signed out.
      this.switchUser(person);
      this.broadcast({ me: person });
    }
    // The new session has missed changes of profiles, and is informed only about those that it reads.
    if (this.hasConnected) this.broadcast({ stalePeople: [''] });
    this.hasConnected = true;
    this.calls.begin();
    this.ownPresence.announce();
    void this.resync();
    await this.outbox.load(person);
    this.setState('up');
  }

  /** Resets the session for a different user, or for no user. The previous user's pending calls are rejected. */
  private switchUser(person: string, fault = NOT_SIGNED_IN): void {
    // Calls made before any user was known are sent as the user who signs in.
    if (this.me || !person) this.calls.refuseAll(fault);
    this.rooms.clear();
    this.lists = emptyLists();
    this.outbox.clear(person);
    this.provisional.clear();
    this.listed = false;
    this.ownPresence.reset();
    this.me = this.rooms.me = person;
    void clearCaches().catch(() => undefined);
  }

  private down(): void {
    this.calls.pause();
    this.rooms.pause();
    this.presence.clear();
    this.startOfflineTimer();
  }

  private halted(): void {
    this.link.end();
    clearTimeout(this.offlineTimer);
    this.setState('notice');
  }

  private signedOut(fault: Update['fault']): void {
    clearTimeout(this.offlineTimer);
    this.switchUser('', fault);
    this.fault = fault;
    this.setState('signed-out');
  }

  private async signOut(): Promise<void> {
    this.link.end();
    await this.tokens.end();
    await Promise.allSettled([forgetPerson(this.me), forgetFiles(this.me)]);
    this.signedOut(undefined);
  }

  private setState(state: Update['link']): void {
    this.state = state;
    this.broadcast({ link: state, fault: this.fault, me: this.me });
  }

  private setLevel({ featureLevel = 0 }: { featureLevel?: number }): void {
    if (featureLevel !== this.level) this.broadcast({ level: featureLevel });
    this.level = featureLevel;
    this.rooms.canSync = featureLevel >= SYNC_LEVEL;
    this.rooms.canSkipJoins = featureLevel >= SKIP_JOINS_LEVEL;
  }

  private onFrame(frame: ConnectResponseJson): void {
    if (frame.pong) this.setLevel(frame.pong);
    if (frame.reply) {
      this.calls.onReply(frame.reply);
    } else if (frame.pong && this.office) {
      this.office = { ...this.office, alone: frame.pong.alone };
      this.broadcast({ office: this.office });
    } else if (frame.typing) {
      this.broadcast({ typing: [{ room: frame.typing.room ?? '', person: frame.typing.person ?? '' }] });
    } else if (frame.presence) {
      const { person = '', availability = 'AVAILABILITY_AVAILABLE', answerAt } = frame.presence;
      const presence = { availability, until: answerAt ? Date.parse(answerAt) : 0 };
      this.presence.set(person, presence);
      if (person === this.me) this.ownPresence.onReported(availability);
      this.broadcast({ presence: [[person, presence]] });
    } else if (frame.ownChange?.state === 'OWN_STATE_ROOM_LIST') {
      void this.resync();
    } else if (frame.ownChange?.state === 'OWN_STATE_PEOPLE') {
      const { person = '' } = frame.ownChange;
      // All of a router's sessions are asked to reload every profile at once, so they spread out.
      setTimeout(() => this.broadcast({ stalePeople: [person] }), person ? 0 : Math.random() * RELOAD_SPREAD_MS);
    } else if (frame.ownChange?.state === 'OWN_STATE_SAVED') {
      this.broadcast({ savedChanged: true });
    } else if (frame.ownChange?.state === 'OWN_STATE_SCHEDULED') {
      this.broadcast({ scheduledChanged: true });
    } else if (frame.ownChange?.state === 'OWN_STATE_DRAFTS') {
      this.broadcast({ draftsChanged: true });
    } else if (frame.ownChange?.state === 'OWN_STATE_SETTINGS') {
      this.broadcast({ settingsChanged: true });
    } else {
      if (frame.ownChange?.state === 'OWN_STATE_UNREAD_MARK') this.broadcast({ threadsChanged: true });
      this.rooms.onFrame(frame);
    }
  }

  private changesUnacknowledged({ kind, sender }: EventJson): boolean {
    return kind === 'acknowledgement_asked' || (kind === 'acknowledged' && sender === this.me);
  }

  /**
   * Asks one page to show a notification, preferring a visible page. A page that shows the room comes first, because
   * only it knows whether the user sees the message.
   */
  private async notify(event: EventJson): Promise<void> {
    const pages = [...this.pages.values()];
    const isSeen = (page: Page): boolean => page.visible && performance.now() - page.lastMessageAt < VISIBLE_TIMEOUT_MS;
    const rank = (page: Page): number => (isSeen(page) ? 1 + Number(page.viewedRoom === event.room) : 0);
    pages.sort((a, b) => rank(b) - rank(a) || b.lastMessageAt - a.lastMessageAt);
    for (const page of pages) {
      const sentAt = performance.now();
      this.queueUpdate(page, { notify: [event] });
      await new Promise(resolve => setTimeout(resolve, NOTIFY_TIMEOUT_MS));
      if (page.lastMessageAt > sentAt) return;
    }
  }

  private broadcast(update: Update): void {
    forgetChanged(this.lists, update);
    for (const page of this.pages.values()) this.queueUpdate(page, update);
  }

  /** Queues an update for a page. Updates are batched briefly, so that the page renders once. */
  private queueUpdate(page: Page, update: Update): void {
    merge(page.pending, update);
    this.batchTimer ??= setTimeout(() => {
      this.batchTimer = undefined;
      for (const { port, pending: update } of this.pages.values())
        if (Object.keys(update).length) port.post({ news: update });
      for (const page of this.pages.values()) page.pending = {};
    }, BATCH_MS);
  }
}

const tokenOf = (token: Token): string => (typeof token === 'object' && 'token' in token ? token.token : '');
