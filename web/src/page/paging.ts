import { call } from './session.ts';

/** Fetches the pages of a list up to the last one, and concatenates their `field` arrays. */
export async function readPages<Item>(method: string, field: string, body: object): Promise<Item[]> {
  type Page = Record<string, Item[]> & { nextPageToken?: string };
  const all: Item[] = [];
  let pageToken: string | undefined;
  do {
    const page: Page = await call(method, { ...body, pageToken });
    all.push(...(page[field] ?? []));
    pageToken = page.nextPageToken;
  } while (pageToken);
  return all;
}
