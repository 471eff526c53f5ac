var e=`## Lists and times
list-incomplete = This list may be incomplete.
show-further = Show more
room-left = A room you're no longer in
choose-time = Enter a valid date or time.
choose-later = That time has passed. Choose a time in the future.
choose-sooner = Choose a time within the next 12 months.

## Formatting
formatting = Formatting
format-bold = Bold
format-italic = Italic
format-strike = Strikethrough
format-link = Link
format-bullets = Bulleted list
format-numbers = Numbered list
format-quote = Quote
format-table = Table
format-column = Column
format-code = Code
format-block = Code block
format-plain = Plain text
format-new-line = Shift + Enter for a new line
format-keys = Keyboard shortcuts
format-address = Address
format-words = Text to display
format-insert = Insert
format-bad-address = Enter a web address, such as https://example.com.
format-preview = Preview
copy-code = Copy code
code-copied = Code copied
code-selected = Your browser blocked clipboard access. The code is selected so you can copy it manually.

## Message actions
preview-unavailable = The linked message was deleted, or you don't have access to it.
remove-previews = { $count ->
        [one] Remove the link preview for everyone
       *[other] Remove the link previews for everyone
    }
copy-text = Copy text
text-copied = Text copied
who-reacted = View reactions
reactors-others = { $others ->
        [one] 1 other
       *[other] { $others } others
    }
mark-from-here = Mark as unread
marked-from-here = Marked as unread from here
replies-new = { $replies } new
thread-news = { $replies ->
        [one] New reply to
       *[other] { $replies } new replies to
    }
thread-unknown = an earlier message
thread-dismiss = Dismiss
quote-message = Quote
forward = Forward
forward-item = Forward…
forwarded = Message forwarded
forward-find = Search for a room or person
forward-comment = Comment (optional)
forward-private = This message is from a private conversation. Forwarding may share it with non-members.
forward-outside = People outside your company will see this message.
forward-confined = This message may only be stored at certain sites, so it cannot be forwarded to this conversation.
forward-name = Show the room's name, #{ $name }
forward-unnamed = Private conversation
forward-file = Include { $name }
forward-copying = Copying { $name }…
forward-not-copied = Nothing was sent, because { $name } couldn't be copied. { $why }
peer-quiet = { $name } has paused notifications.
peer-notify = Notify anyway
peer-urgent = 🔔 Urgent: { $text }
forward-file-blocked = { $state ->
        [FILE_STATE_INFECTED] This file is blocked, so only its name is forwarded.
        [FILE_STATE_UNSCANNABLE] This file is blocked, so only its name is forwarded.
       *[FILE_STATE_WAITING] This file hasn't been scanned yet, so only its name is forwarded.
    }
room-files-none = No files yet
room-files-none-text = Files and images shared in this room appear here.

## Sending later
later = Send later
later-options = Schedule or request confirmation
later-their-morning = Morning in { $name }’s time zone
later-both-clocks = { $there } their time, { $when } your time
later-their-clock = That's { $there } for { $name }.
later-tomorrow = Tomorrow morning
later-monday = Monday morning
later-other = Custom time…
later-time = Date and time ({ $zone })
later-text = Message
later-schedule = Schedule
later-on-record = Other members can't see the message until it is sent. It is stored in your company's audit log immediately, even if you cancel it later.
later-recorded = Scheduled messages are logged immediately.
later-no-text = Write your message first.
later-uploading = You can schedule this message when all attachments are uploaded.
later-no-files = Messages with attachments can't be scheduled until the cluster's upgrade is finished.
later-no-ack = You can't request read confirmation for a scheduled message. Request it from the message's menu after it is sent.
later-here = { $messages ->
        [one] Your message will be sent { $when }.
       *[other] { $messages } messages are scheduled, the next for { $when }.
    }
later-refused-here = { $messages ->
        [one] A scheduled message was not sent.
       *[other] { $messages } scheduled messages were not sent.
    }
later-unsent = Your message is waiting to be scheduled.
later-held = Your scheduled message is pending review.
later-meant-for = Scheduled for { $when }
later-show = View
later-change = Edit scheduled message
later-now = Send now
later-cancel = Cancel sending
later-to-drafts = Move to drafts
later-remove = Remove from this list
later-cancelled-files = Sending cancelled. The text was moved to your drafts, without the attachments.
later-cancelled = Sending cancelled. The message was moved to your drafts.

## Drafts
drafts-title = Drafts and scheduled
drafts-unsent = Not sent yet
drafts-scheduled = Scheduled
drafts-own = Drafts
drafts-ask = Continue your drafts on other devices? Synced drafts are recorded like messages, even if you never send them.
drafts-ask-yes = Sync drafts
drafts-ask-no = Keep on this device
drafts-sync = Sync drafts between my devices
drafts-sync-text = Synced drafts are recorded like messages, even if you never send them, and auditors can read them. Attachments stay on the device.
drafts-sync-off = Your company's policy keeps drafts on the device.
drafts-kept = { $reason ->
        [CONTENT_REFUSED] A company rule applies to this text, so it stays on this device.
        [TOO_MANY_DRAFTS] You have reached the limit for synced drafts, so this text stays on this device.
       *[other] This text could not be synced, and stays on this device.
    }
drafts-conflict = Another device has a different draft:
drafts-ended = This draft was sent or discarded on another device, without the changes that you made here.
drafts-keep-mine = Keep mine
drafts-keep-theirs = Use the other
drafts-keep-both = Keep both
drafts-kind = { $kind ->
        [forward] Forwarding comment
        [scheduled] Unsaved edit to a scheduled message
       *[edit] Unsaved edit
    }
drafts-resume = Edit draft
drafts-discard = Discard this draft?
drafts-none = No drafts or scheduled messages
drafts-none-text = Unfinished messages are saved here. To schedule a message, use the arrow next to Send.

## Read confirmations
ack-ask = Request read confirmation
ack-ask-item = Request read confirmation…
ack-ask-text = All members will be asked to confirm that they have read this message. You can see who hasn't confirmed, and they will be reminded.
ack-day = Due date
ack-final = You can't edit the message after requesting confirmation.
ack-ask-now = Request
ack-add = Add to message
ack-move = Change due date…
ack-will-ask = Readers will be asked to confirm by { $when }.
ack-drop = Remove confirmation request
ack-not-asked = Your message was sent, but the confirmation request hasn't been:
ack-please = Please confirm that you have read this message
ack-due = Due { $when }.
ack-was-due = Was due { $when }.
ack-on-record = Your confirmation is logged permanently.
ack-confirm = I have read this
ack-done = You confirmed reading this message
ack-since = Logged { $when }.
ack-count = { $people ->
        [0] No confirmations yet
        [one] 1 person has confirmed
       *[other] { $people } people have confirmed
    }
ack-who = View confirmations
ack-progress = Confirmed by { $done } of { $all }.
ack-remind = Send reminder
ack-reminded = Reminding everyone who hasn't confirmed.
ack-save = Download CSV
ack-time = Time ({ $zone })
ack-find = Name, office or department
ack-filter = Filter by status
ack-all = All
ack-left = Left the room
ack-deactivated = Account deactivated
ack-missing = Pending
ack-confirmed = Confirmed
ack-waiting = Waiting for your confirmation

## Mentions
audience-title = Send this message?
crowd = This will notify up to { $people } people.
crowd-in-zones = This will notify up to { $people } people in { $zones } time zones.
mentions-over = A message can mention at most { $people } people and { $groups } groups. { $over ->
        [one] 1 mention
       *[other] { $over } mentions
    } in this message won't notify anyone.
audience-missing = { $people ->
        [one] { $names } isn't in this room and won't be notified.
       *[other] { $names } aren't in this room and won't be notified.
    }
audience-invite = Invite { $names } first
meant-who = Who do you mean by @{ $name }?
meant-nobody = No one (keep as plain text)
meant-choose = Select who you want to mention.
meant-unknown = No one will be notified for { $names }. To mention someone, type @ and select them from the list.

## Threads
follow-start = Follow
follow-stop = Unfollow
follow-start-item = Follow thread
follow-stop-item = Unfollow thread
follow-on = New replies will appear in your inbox.
follow-off = Only mentions will appear in your inbox.
in-reply-to = In reply to
also-in-room = Also sent to the room
also-in-talk = Also sent to the conversation
also-to-room = Also send to the room
also-to-talk = Also send to the conversation

## Commands
command-hint = { $name ->
        [remind] me in 2h to call Bob
        [call] Start a call
        [invite] Add @someone to this room
        [topic] Set this room's topic
        [away] Set your status to Away, with an optional message
        [back] Set your status to Available
        [mute] Mute or unmute this room
        [leave] Leave this room
       *[shrug] Add ¯\\_(ツ)_/¯ to your message
    }
command-unknown = /{ $name } isn't a valid command here. If you send it as text, everyone in the room will see it.
command-alone = /{ $name } can't include attachments or be scheduled. If you send it as text, everyone in the room will see it.
command-list = Available commands: { $names }
command-hook-hint = { $name } · visible to everyone in the room
command-hook-note = Everyone in the room will see this command. It will also be sent to { $host }.
command-as-text = Send as text
command-offline = Commands don't work offline. Try again when you reconnect.
command-remind-usage = Include a task and one clear time, such as “/remind me in 2h to call Bob” or “/remind me on 5 January at 9:30 to call Bob”. Recurring reminders aren't supported.
command-remind-skipped = That time doesn't exist, because the clocks go forward. Choose another time.
command-remind-time = Choose a time within the next 12 months.
command-reminder-set = Reminder set for { $when }. Open “Saved” to view it.
command-invite-usage = To invite someone, type @ after /invite and select them from the list.
command-invited-from-now = Added { $names } to this room. They can't see earlier messages.
command-invited = Added { $names } to this room
command-topic-usage = Type the new topic after /topic.
command-away = Status set to Away. Use /back when you return.
command-back = Status set to Available.
command-muted = Room muted. Use /mute again to unmute it.
command-unmuted = Room unmuted.
command-leave-usage = To leave this room, send /leave with no other text.
command-leave-private = This conversation is private. You may need an invitation to rejoin.

## Long messages and new members
text-unfold = Show all
text-fold = Show less
arrivals-joined = { $who } joined
arrivals-added = { $people ->
        [one] { $who } was added automatically
       *[other] { $who } were added automatically
    }
arrivals-others = { $others } others
arrivals-all = Show everyone
arrivals-title = New members

## Isolation and failover
provisional-mark = Saved in this office
provisional-text = This message is sent, but no other office has a copy yet. This browser keeps it until then, and resends it if necessary. Signing out removes the browser's copy.
delayed-strict = This room's office is isolated, and accepts messages only with a copy in another office. This message will be sent when the connection is back.
delayed-lease = This room's office has been isolated for too long. This message will be sent when the connection is back.
resend-failed = { $method ->
        [RedactMessage] Your deletion of a message was lost in an office outage, and could not be repeated.
        [RemoveMember] Your removal of { $name } was lost in an office outage, and could not be repeated.
       *[other] This message was lost in an office outage, and could not be resent.
    }
later-unconfirmed = On hold after an office outage, because it may already have been sent or cancelled. If you confirm, it is sent at its scheduled time, or now if that time has passed.
later-confirm = Confirm

## Rooms that follow a group
event-group = { $kind ->
        [group_linked] { $audience ->
                [everyone] { $who } made this a default room for all employees
                [named] { $who } linked this room to the group { $name }
               *[unknown] { $who } linked this room to a group
            }
        [group_unlinked] { $who } stopped adding and removing members automatically
       *[removed] { $whom } was removed because they are no longer in this room's group
    }

## Webhooks
event-hook = { $kind ->
        [hook_added] { $type ->
                [HOOK_KIND_INCOMING] { $who } added the webhook { $name }, which can post in this room
                [HOOK_KIND_OUTGOING] { $who } added the webhook { $name }, which sends this room's messages to { $host }
                [HOOK_KIND_COMMAND] { $who } added the command /{ $command } ({ $name }), which is sent to { $host }
               *[other] { $who } added the webhook { $name }
            }
        [hook_rotated] { $who } rotated the secret of the webhook { $name }
        [hook_resumed] { $skipped ->
                [yes] { $who } resumed the webhook { $name } and skipped its waiting messages
               *[no] { $who } resumed the webhook { $name }
            }
        [hook_removed] { $who } revoked the webhook { $name }
       *[other] { $who } changed the webhook { $name }
    }

## Thread panel
resize-thread = Thread width
resize-thread-hint = Drag to resize. Double-click to reset.

## The message menu, the palette and the emoji picker
group-talks = Group DMs
your-rooms = Your rooms
other-rooms = Rooms you can join
copy-link = Copy link
link-copied = Link copied
delete-title = Delete this message?
delete-text = The message will be removed for everyone in the room. It stays in your company's audit log.
change = Change
pin = Pin for everyone
save-for-later = Save for later
saved-for-later = Saved for later
search-for = Search messages for “{ $words }”

## Imported history
import-mark = from { $source }
import-title = Imported message
import-explanation = Imported from { $source } on { $date }. The author, time and text are as stated in the export. Hansard didn't witness them.
event-import = { $kind ->
        [imported] { $who } imported history from { $source } on { $date }
        [room_created] The room { $name } was created in { $source }
        [conversation] This conversation began in { $source }
        [joined] { $people ->
            [one] { $who } was a member in { $source }
           *[other] { $who } were members in { $source }
        }
        [left] { $who } took part in { $source }
        [removed] An import from { $source } removed { $who } from this room on { $date }
        [made_private] An import from { $source } made this room private on { $date }
        [pinned] A message was pinned in { $source }
        [archived] This room was archived in { $source }
       *[other] Imported from { $source }: { $kind }
    }
import-pinned = { $who } pinned a message in { $source } on { $date }
peer-inactive = { $name } has no active account, and can't read new messages.
more-unread = { $own ->
        [0] { $rooms } more unread
       *[other] { $rooms } more unread, { $own } for you
    }

archived-note = This room is archived. You can still read and search it.
refused-too-old-to-retry = This is over 30 days old, and may have been sent already. Check before you try again.
`;export{e as default};