// Helpers for loading the paged lists of `AuditService`.
import { readPages } from '../paging.ts';
import { personOf } from '../session.ts';

const PAGE = 1000;

export const readAll = <Item>(method: string, field: string, body: object = {}, pageSize = PAGE): Promise<Item[]> =>
  readPages(`AuditService/${method}`, field, { ...body, pageSize });

/** Starts loading the names of users who are about to be shown. */
export function prefetchPeople(people: readonly (string | undefined)[]): void {
  for (const id of people) if (id) personOf(id);
}
