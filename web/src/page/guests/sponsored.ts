// The guests whom the current user sponsors.
import type { GuestJson, ListGuestsResponseJson } from '../../gen/hansard/v1/guest_pb.ts';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { clusterNow } from '../../shared/clock.ts';
import { call } from '../session.ts';

export interface Sponsorship {
  guests: GuestJson[];
  mayInvite: boolean;
  maxDays: number;
  /** The URL at which guests sign in. A policy that allows sponsors always names one. */
  url: string;
}

export const readGuestPage = (pageToken = ''): Promise<ListGuestsResponseJson> =>
  call('GuestService/ListGuests', { pageToken });

export async function readSponsorship(): Promise<Sponsorship> {
  let page = await readGuestPage();
  const { guests = [], mayInvite = false, maxDays = 0, url = '' } = page;
  while (page.nextPageToken) {
    page = await readGuestPage(page.nextPageToken);
    guests.push(...(page.guests ?? []));
  }
  return { guests, mayInvite, maxDays, url };
}

/** Reads one of the user's guests. Unlike a profile, this is complete even if the two have no approved contact. */
export const readGuest = async (id = ''): Promise<GuestJson | undefined> =>
  (await readSponsorship()).guests.find(({ person }) => person?.id === id);

export const hasEnded = ({ inactive, ends = '' }: PersonJson): boolean => inactive || Date.parse(ends) <= clusterNow();
