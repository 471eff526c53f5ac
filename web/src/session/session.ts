// The user's single session, shared by all pages that use this worker.

import type { CommitJson } from '../gen/hansard/v1/room_pb.ts';
import type { ConnectResponseJson, SetPresenceJson, WelcomeJson } from '../gen/hansard/v1/session_pb.ts';
import { forgetFiles } from '../shared/files.ts';
import { type EventJson, merge, type News, type ToPage, type ToWorker } from '../shared/news.ts';
import {
  dropUnsent,
  forgetMessages,
  forgetOthers,
  forgetPerson,
  keepLast,
  readLast,
  saveUnsent,
} from '../shared/store.ts';
import { Calls } from './calls.ts';
import { type Fault, Refused, UNAUTHENTICATED } from './fault.ts';
import { Link, type Token } from './link.ts';
import { changedLists, forgetChanged, type ListVersions } from './lists.ts';
import { Outbox } from './outbox.ts';
import { Provisional, REDACT } from './provisional.ts';
import { Rooms } from './rooms.ts';
import { TokenSource } from './token.ts';

/** How often a stale room list is refreshed while a page is visible. A current list is updated by pushes. */
const RETRY_MS = 15_000;
/** The first feature level with SyncRooms. */
const SYNC_LEVEL = 4;
/** Disconnections shorter than this are not shown as offline. */
const QUIET_MS = 1500;
const TOLD_TOGETHER_MS = 12;
/** The delay between a change and saving the room list for the next visit. */
const KEEP_MS = 2000;
/**
 * Visible pages send a heartbeat within `VISIBLE_TIMEOUT_MS`, and hidden pages once a minute. A page that is silent for
 * longer has crashed or is frozen.
 */
const SEEN_MS = 10_000;
const GONE_MS = 300_000;
/** How long to wait for a page to confirm that it will show a notification. */
const ANSWER_MS = 2000;
const NOBODY: Fault = { code: UNAUTHENTICATED, reason: 'TOKEN_MISSING', message: '' };
/** The user's own lists, which a new page reads. */
const LISTS: News = { savedChanged: true, scheduledChanged: true, unacknowledgedChanged: true, threadsChanged: true };

export interface Port {
  post(message: ToPage): void;
}

interface Page {
  port: Port;
  visible: boolean;
  /** The room that the user is currently viewing. */
  sees: string;
  /** When the page last sent a message. A page that crashes does not send `leave`. */
  heard: number;
  /** The rooms that the page shows. */
  watched: Set<string>;
  news: News;
}

export class Session {
  private readonly pages = new Map<Port, Page>();
  private readonly tokens = new TokenSource();
  private readonly calls = new Calls(
    frame => this.link.say(frame),
    () => this.halted(),
  );
  private readonly rooms: Rooms;
  private readonly outbox: Outbox;
  private readonly provisional: Provisional = new Provisional(this.calls, {
    save: entry => saveUnsent(entry).catch(() => undefined),
    drop: id => dropUnsent(id).catch(() => undefined),
    changed: () => this.tell({ provisional: this.provisional.marks() }),
    failed: entry => {
      // The outbox may still wait for the event of the lost copy.
      this.outbox.forget(entry.id);
      this.outbox.add(entry);
    },
  });
  private readonly link: Link;
  private readonly presence = new Map<string, { availability: string; until: number }>();
  private state: News['link'] = 'connecting';
  private fault: News['fault'];
  private me = '';
  private routers: string[] = [];
  private office: News['office'];
  private level = 0;
  private lists: ListVersions = {};
  private begun = false;
  private listed = false;
  private own: SetPresenceJson = { availability: 'AVAILABILITY_AVAILABLE' };
  private readonly restored = this.restore();
  private keeping: ReturnType<typeof setTimeout> | undefined;
  private telling: ReturnType<typeof setTimeout> | undefined;
  private quiet: ReturnType<typeof setTimeout> | undefined;

  constructor(home: string) {
    this.link = new Link(home, 'hansard-web/1', fresh => this.tokens.get(fresh), {
      up: welcome => {
        this.learnLevel(welcome);
        void this.up(welcome);
      },
      frame: frame => this.hear(frame),
      down: () => this.down(),
      signedOut: fault => this.signedOut(fault),
      halted: () => this.halted(),
    });
    this.rooms = new Rooms(
      this.calls,
      frame => this.link.say(frame),
      room => [...this.pages.values()].some(page => page.watched.has(room)),
      {
        changed: room => {
          this.tell({ rooms: [room] });
          this.keep();
        },
        gone: room => this.tell({ gone: [room] }),
        told: (room, { event, gap }) => {
          if (event) this.outbox.seen(event, this.me);
          this.provisional.observe({ events: event ? [event] : [], gaps: gap ? [gap] : [] });
          for (const page of this.pages.values()) {
            // Erased messages may appear in any list, so every page gets those events.
            if (page.watched.has(room) || event?.goneSeqs?.length)
              this.tellPage(page, { events: [event ? { room, event } : { room, gap }] });
          }
          if (event && this.changesUnacknowledged(event)) this.tell({ unacknowledgedChanged: true });
          if (event && this.isNews(event)) void this.notify(event);
        },
        reset: room => this.tell({ reset: [room] }),
        settled: (room, seq) => this.outbox.settle(room, seq),
        erased: (room, seqs) => {
          void forgetMessages(room, seqs).catch(() => undefined);
          // A failover puts the room's scheduled messages on hold.
          if (!seqs && this.lists.scheduledChanged !== '') this.tell({ scheduledChanged: true });
        },
      },
    );
    this.outbox = new Outbox(
      this.calls,
      room => this.rooms.cursor(room),
      () => {
        const unsent = this.outbox.list();
        // Pages read their scheduled messages again when one has passed through the outbox.
        if (unsent.some(({ body }) => body.sendAt || body.cancels)) delete this.lists.scheduledChanged;
        this.tell({ unsent });
      },
      this.provisional,
    );
    setInterval(() => {
      for (const { port, heard } of this.pages.values())
        if (performance.now() - heard > GONE_MS) this.pages.delete(port);
      const isStale = this.rooms.isStale || this.office?.alone;
      if (isStale && this.link.isUp && [...this.pages.values()].some(page => page.visible)) void this.refresh(false);
    }, RETRY_MS);
    self.addEventListener('online', () => this.link.wake());
  }

  join(port: Port): void {
    this.pages.set(port, { port, visible: true, sees: '', heard: performance.now(), watched: new Set(), news: {} });
  }

  async hearPage(port: Port, said: ToWorker): Promise<void> {
    const page = this.pages.get(port);
    if (!page) return;
    page.heard = performance.now();
    switch (said.do) {
      case 'alive':
        return page.port.post({ alive: true });
      case 'begin':
        return this.begin(page, said);
      case 'call':
        return this.callFor(page, said);
      case 'token':
        return page.port.post({ answer: said.id, body: await this.tokens.get(false).then(tokenOf) });
      case 'send':
        this.outbox.add(said.unsent);
        return this.tellPage(page, { taken: [said.unsent.id] });
      case 'forget':
        return this.outbox.forget(said.id);
      case 'watch':
        page.watched.add(said.room);
        await this.restored;
        return this.rooms.watch(said.room, said.after);
      case 'unwatch':
        page.watched.delete(said.room);
        return;
      case 'typing':
        this.link.say({ typing: { room: said.room } });
        return;
      case 'presence':
        this.own = { availability: said.availability, ...(said.until ? { answerAt: said.until } : {}) };
        this.link.say({ presence: this.own });
        return;
      case 'look':
        page.visible = said.visible;
        page.sees = said.sees;
        if (said.visible) this.link.wake();
        return;
      case 'refresh':
        return this.refresh();
      case 'sign-out':
        return this.signOut();
      case 'leave':
        this.pages.delete(port);
        return;
    }
  }

  /** Restores the cached state, so that rooms can be read and written to before the network is available. */
  private async restore(): Promise<void> {
    const last = await readLast().catch(() => undefined);
    if (!last || this.me) return;
    this.me = this.rooms.me = last.person;
    this.rooms.restore(last.rooms);
    this.listed = true;
    await this.outbox.load(last.person);
  }

  private keep(): void {
    this.keeping ??= setTimeout(() => {
      this.keeping = undefined;
      if (this.me && this.listed) void keepLast({ person: this.me, rooms: this.rooms.list() }).catch(() => undefined);
    }, KEEP_MS);
  }

  private async begin(page: Page, { token, signedIn }: Extract<ToWorker, { do: 'begin' }>): Promise<void> {
    await this.restored;
    if (signedIn) this.tokens.forget();
    const isOther = this.tokens.give(token) || signedIn;
    if (isOther) this.link.end();
    this.tellPage(page, {
      link: this.state,
      fault: this.fault,
      me: this.me,
      routers: this.routers,
      office: this.office,
      level: this.level,
      rooms: this.rooms.list(),
      listed: this.listed,
      ...LISTS,
      unsent: this.outbox.list(),
      provisional: this.provisional.marks(),
      presence: [...this.presence] as News['presence'] & object,
    });
    if (isOther || this.state === 'signed-out' || this.state === 'notice' || !this.begun) {
      this.begun = true;
      this.fault = undefined;
      this.become('connecting');
      this.waitQuietly();
      this.link.begin();
    }
  }

  private waitQuietly(): void {
    clearTimeout(this.quiet);
    this.quiet = setTimeout(() => this.become('offline'), QUIET_MS);
  }

  private async callFor(page: Page, said: Extract<ToWorker, { do: 'call' }>): Promise<void> {
    const { id, method, body, once } = said;
    const isList = /\/List(Saved|Scheduled|Unacknowledged)$/.test(method);
    try {
      const { room = '', requestId = '', ...fields } = body as Record<string, string>;
      const { seq, targetSeq } = fields;
      // A failover may happen before the response arrives, and must not bring the message back.
      if (method === REDACT) this.provisional.deleted(room, [targetSeq]);
      type Answer = { commit?: CommitJson; events?: EventJson[]; nextPageToken?: string; incomplete?: boolean };
      const answer = await this.calls.call<Answer>(method, body, once);
      // Versions cover only a list's first page.
      if (isList && (answer.nextPageToken || answer.incomplete)) this.lists = {};
      if (/\/List(History|Thread)$/.test(method)) this.provisional.observe(answer);
      if (answer.commit?.provisional) {
        const sent = { id: requestId, person: this.me, room, method, body: fields, written: Date.now() };
        void this.provisional.acknowledged(sent, answer.commit);
      }
      page.port.post({ answer: id, body: answer });
      if (method === 'MessageService/MarkRead') this.rooms.readUpTo(room, Number(seq));
      if (method === 'MessageService/MarkUnread') this.rooms.markUnread(room, Number(seq));
      if (/\/(MarkRepliesRead|MarkMentionRead|FollowThread)$/.test(method)) {
        this.rooms.recount(room);
        this.tell({ threadsChanged: true });
      }
      // Routers notify only the user's other sessions, and all tabs share this session.
      if (method === 'MessageService/SaveMessage') this.tell({ savedChanged: true });
      if (/\/(ScheduleMessage|CancelScheduled)$/.test(method)) this.tell({ scheduledChanged: true });
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (isList) this.lists = {};
      page.port.post({ answer: id, fault: error.fault });
    }
  }

  /** Catches up after changes may have been missed. */
  private async resync(): Promise<void> {
    await this.refresh();
    const news = changedLists(this.lists, this.rooms.listVersions);
    // Threads are read only while a page shows them.
    for (const page of this.pages.values()) this.tellPage(page, { ...news, threadsChanged: true });
  }

  private refresh(repeat = true): Promise<void> {
    // The pong reports whether the office is isolated.
    if (this.office) this.link.say({ ping: {} });
    return this.rooms.refresh(repeat).then(
      () => {
        this.listed = true;
        this.tell({ listed: true });
      },
      // The list is now stale, and will be refreshed again.
      () => undefined,
    );
  }

  private async up({ person = '', alternates = [], site = '', hasHomes, alone }: WelcomeJson): Promise<void> {
    clearTimeout(this.quiet);
    this.routers = alternates.map(address => new URL(address.replace(/^ws/, 'http')).origin);
    this.office = hasHomes ? { site, alone } : undefined;
    // The room list reports which rooms are unreachable.
    this.calls.onOld = this.office && (() => void this.rooms.refresh(false).catch(() => undefined));
    this.tell({ routers: this.routers, office: this.office });
    if (person !== this.me) {
      // The previous user may not have signed out.
      this.change(person);
      this.tell({ me: person });
    }
    this.calls.begin();
    this.link.say({ presence: this.own });
    void this.resync();
    await this.outbox.load(person);
    this.become('up');
  }

  /** Resets the session for a different user, or for no user. The previous user's pending calls are rejected. */
  private change(person: string, fault = NOBODY): void {
    // Calls made before any user was known are sent as the user who signs in.
    if (this.me || !person) this.calls.refuseAll(fault);
    this.rooms.clear();
    this.lists = {};
    this.outbox.clear(person);
    this.provisional.clear();
    this.listed = false;
    this.own = { availability: 'AVAILABILITY_AVAILABLE' };
    this.me = this.rooms.me = person;
    void forgetOthers().catch(() => undefined);
  }

  private down(): void {
    this.calls.pause();
    this.rooms.pause();
    this.presence.clear();
    this.waitQuietly();
  }

  private halted(): void {
    this.link.end();
    clearTimeout(this.quiet);
    this.become('notice');
  }

  private signedOut(fault: News['fault']): void {
    clearTimeout(this.quiet);
    this.change('', fault);
    this.fault = fault;
    this.become('signed-out');
  }

  private async signOut(): Promise<void> {
    this.link.end();
    await this.tokens.end();
    await Promise.allSettled([forgetPerson(this.me), forgetFiles(this.me)]);
    this.signedOut(undefined);
  }

  private become(state: News['link']): void {
    this.state = state;
    this.tell({ link: state, fault: this.fault, me: this.me });
  }

  private learnLevel({ featureLevel = 0 }: { featureLevel?: number }): void {
    if (featureLevel !== this.level) this.tell({ level: featureLevel });
    this.level = featureLevel;
    this.rooms.canSync = featureLevel >= SYNC_LEVEL;
  }

  private hear(frame: ConnectResponseJson): void {
    if (frame.pong) this.learnLevel(frame.pong);
    if (frame.reply) {
      this.calls.answer(frame.reply);
    } else if (frame.pong && this.office) {
      this.office = { ...this.office, alone: frame.pong.alone };
      this.tell({ office: this.office });
    } else if (frame.typing) {
      this.tell({ typing: [{ room: frame.typing.room ?? '', person: frame.typing.person ?? '' }] });
    } else if (frame.presence) {
      const { person = '', availability = 'AVAILABILITY_AVAILABLE', answerAt } = frame.presence;
      const told = { availability, until: answerAt ? Date.parse(answerAt) : 0 };
      this.presence.set(person, told);
      this.tell({ presence: [[person, told]] });
    } else if (frame.ownChange?.state === 'OWN_STATE_ROOM_LIST') {
      void this.resync();
    } else if (frame.ownChange?.state === 'OWN_STATE_SAVED') {
      this.tell({ savedChanged: true });
    } else if (frame.ownChange?.state === 'OWN_STATE_SCHEDULED') {
      this.tell({ scheduledChanged: true });
    } else if (frame.ownChange?.state === 'OWN_STATE_SETTINGS') {
      this.tell({ settingsChanged: true });
    } else {
      if (frame.ownChange?.state === 'OWN_STATE_UNREAD_MARK') this.tell({ threadsChanged: true });
      this.rooms.hear(frame);
    }
  }

  private changesUnacknowledged({ kind, sender }: EventJson): boolean {
    return kind === 'acknowledgement_asked' || (kind === 'acknowledged' && sender === this.me);
  }

  /** Whether the event is a new message from another user, as opposed to one replayed after a reconnect. */
  private isNews(event: EventJson): boolean {
    const head = this.rooms.get(event.room ?? '')?.head ?? 0;
    return event.kind === 'message' && event.sender !== this.me && Number(event.seq) > head;
  }

  /**
   * Asks one page to show a notification, preferring a visible page. Does nothing if the user is viewing the room,
   * unless the message starts a call.
   */
  private async notify(event: EventJson): Promise<void> {
    const pages = [...this.pages.values()];
    const isSeen = (page: Page): boolean => page.visible && performance.now() - page.heard < SEEN_MS;
    if (!event.call && pages.some(page => isSeen(page) && page.sees === event.room)) return;
    pages.sort((a, b) => Number(isSeen(b)) - Number(isSeen(a)) || b.heard - a.heard);
    for (const page of pages) {
      const asked = performance.now();
      this.tellPage(page, { notify: [event] });
      await new Promise(resolve => setTimeout(resolve, ANSWER_MS));
      if (page.heard > asked) return;
    }
  }

  private tell(news: News): void {
    forgetChanged(this.lists, news);
    for (const page of this.pages.values()) this.tellPage(page, news);
  }

  /** Queues an update for a page. Updates are batched briefly, so that the page renders once. */
  private tellPage(page: Page, news: News): void {
    merge(page.news, news);
    this.telling ??= setTimeout(() => {
      this.telling = undefined;
      for (const { port, news } of this.pages.values()) if (Object.keys(news).length) port.post({ news });
      for (const page of this.pages.values()) page.news = {};
    }, TOLD_TOGETHER_MS);
  }
}

const tokenOf = (got: Token): { token: string } => (typeof got === 'object' && 'token' in got ? got : { token: '' });
