import '../../styles/organise.css';
import type { VNode } from 'preact';
import { NewMessage } from './new-message.tsx';
import type { Organising } from './open.ts';
import { RoomDialog } from './place.tsx';
import { SectionDialog, SidebarDialog } from './sections.tsx';

export function OrganiseDialog({ what }: { what: Organising }): VNode {
  switch (what.kind) {
    case 'new-message':
      return <NewMessage first={what.people ?? []} />;
    case 'sidebar':
      return <SidebarDialog />;
    case 'room':
      return <RoomDialog id={what.id} at={what.at} />;
    case 'section':
      return <SectionDialog id={what.id} room={what.room} />;
  }
}
