var e=`this-office = This office
office-alone = { $office } has been isolated since { $since }. Until it reconnects, new messages are saved only in this office, or wait to be sent. Its rooms stay available until { $until } at the latest.

away-at-home = { $kind ->
        [talk] This conversation is kept in { $home }, which can't be reached.
       *[room] { $room } is in { $home }, which can't be reached.
    }
room-away = { $kind ->
        [talk] This conversation needs the other offices, which can't be reached.
       *[room] { $room } needs the other offices, which can't be reached.
    }
room-as-of = You see it as of { $time }.
away-waits = What you write below is sent when the line is back.
talk-on-here = Talk on here

branch = This is a branch of a room that an office could not reach.
branch-of = { $away ->
        [yes] A branch of { $room }, which can't be reached. Its members can read this, too.
       *[no] A branch of { $room }, which can be reached again.
    }
to-origin = Go to { $room }
open-branch = Open the branch
branch-event = { $kind ->
        [room_created] { $who } opened this branch
        [branch_linked] While this room could not be reached, talk went on in { $name }.
        [branch_rejoined] The line is back
        [removed] { $whom } is no longer in this branch
        [closed] This branch was closed with the room that it branches from
       *[other] { $who }: { $kind }
    }

at-home = At home in { $home }
no-home = For the whole company
no-home-text = For people of several offices. Otherwise the room is kept here ({ $office }), where it is quickest and works even without a line to the others.

refused-office-alone = This needs the other offices, which can't be reached now.
refused-out-of-reach = This room can't be reached, and there is no copy of it here. It comes back with the line.
refused-home-reachable = The room can be reached again: go on there.
refused-no-home-shard = This office can't keep rooms of its own.
refused-branch-room = A branch has the members of the room that it branches from: change them there.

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