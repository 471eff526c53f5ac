var e=`this-office = This office
office-alone = { $office } has been isolated since { $since }. Until it reconnects, new messages are saved only in this office, or wait to be sent. Its rooms stay available until { $until } at the latest.

away-at-home = { $kind ->
        [talk] This conversation is hosted in { $home }, which can't be reached.
       *[room] { $room } is hosted in { $home }, which can't be reached.
    }
room-away = { $kind ->
        [talk] This conversation is unavailable until your office reconnects to the others.
       *[room] { $room } is unavailable until your office reconnects to the others.
    }
room-as-of = Showing messages as of { $time }.
away-waits = New messages will be sent when the connection is restored.
talk-on-here = Continue in a branch room

branch = This branch room was created while an office couldn't reach the original room.
branch-of = { $away ->
        [yes] This is a branch of { $room }, which is unavailable. Members of that room can also read this branch.
       *[no] This is a branch of { $room }, which is available again.
    }
to-origin = Go to { $room }
open-branch = Open branch room
branch-event = { $kind ->
        [room_created] { $who } created this branch room
        [branch_linked] While this room was unavailable, the conversation continued in { $name }.
        [branch_rejoined] Connection restored
        [removed] { $whom } is no longer in this branch room
        [closed] This branch room was closed along with the original room
       *[other] { $who }: { $kind }
    }

at-home = Hosted in { $home }
confined-to = Stored only in { $sites }
no-home = Shared across offices
no-home-text = Best for members in several offices. Otherwise, the room is hosted in your office ({ $office }), where it is fastest and keeps working if other offices are unreachable.

refused-office-alone = Your office is isolated. Try again when it reconnects to the other offices.
refused-out-of-reach = This room can't be reached, and your office has no copy of it. Try again when the connection is restored.
refused-home-reachable = The original room is available again. Continue the conversation there.
refused-no-home-shard = This office isn't set up to host rooms.
refused-branch-room = A branch room has the same members as the original room. Manage members there.

## Isolation and failover
provisional-full = This browser cannot keep backup copies of any more messages.
restored-office = Messages written in the { $office } office between { $since } and { $until } may be lost.
restored-room = This room was restored from an earlier copy. Messages written after that copy was made may be lost.
restored-owner = As an owner, please check the members, and repeat any removals and deletions from that period.
restored-members = Check members
unreached-title = This change may not apply everywhere yet
unreached-office = The { $office } office has not received this change. { $until ->
        [none] It may allow the previous access until the connection is back.
       *[other] It may allow the previous access until the connection is back, or until { $until } at the latest.
    }
unreached-unknown = The change is saved, but Hansard could not check whether every office has received it.
unreached-advice = To block a user there now, ask an operator in that office to suspend the user or revoke their tokens.
`;export{e as default};