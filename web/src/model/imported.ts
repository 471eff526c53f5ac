// History that was imported from another messenger. Its authors and times are the export's claims.
import type { EventJson } from '../shared/messages.ts';

/** Returns the time to show for an event: for imported history its original time, which is empty if it is unknown. */
export const originalTime = ({ imported, written = '', time = '' }: EventJson): string => (imported ? written : time);
