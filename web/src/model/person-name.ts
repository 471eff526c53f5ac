import type { PersonJson } from '../gen/hansard/v1/person_pb.ts';

/** Returns the name that a user signs in with. An account that an import made for an address has its id as its subject. */
export const handleOf = ({ userName, issuer, email, subject }: PersonJson = {}): string =>
  userName || (issuer === 'mailto:' ? email : subject) || '';
