// The presence that this browser announces: the user's choice, or Away while they use none of its pages.
import type { AvailabilityJson, SetPresenceJson } from '../gen/hansard/v1/session_pb.ts';

const AVAILABLE = 'AVAILABILITY_AVAILABLE';
const AWAY = 'AVAILABILITY_AWAY';

export class OwnPresence {
  private chosen: SetPresenceJson = { availability: AVAILABLE };
  private isIdle = false;

  constructor(private readonly send: (presence: SetPresenceJson) => void) {}

  announce(): void {
    this.send(this.isIdle && this.chosen.availability === AVAILABLE ? { availability: AWAY } : this.chosen);
  }

  /** Forgets the previous user's choice. */
  reset(): void {
    this.chosen = { availability: AVAILABLE };
  }

  choose(availability: AvailabilityJson, until?: string): void {
    this.chosen = { availability, ...(until && { answerAt: until }) };
    this.announce();
  }

  setIdle(isIdle: boolean): void {
    if (isIdle === this.isIdle) return;
    this.isIdle = isIdle;
    if (this.chosen.availability === AVAILABLE) this.announce();
  }

  /** The latest announcement of any device wins, so a device in use corrects one that has become idle. */
  onReported(availability: AvailabilityJson): void {
    if (availability === AWAY && !this.isIdle && this.chosen.availability !== AWAY) this.announce();
  }
}
