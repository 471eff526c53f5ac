var e=`## Lists and times
list-incomplete = This list may not be complete.
show-further = Show more
room-left = A room that you are no longer in
choose-time = Enter when.
choose-later = That has passed. Choose a time in the future.
choose-sooner = Choose a time within a year from now.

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
format-new-line = Shift Enter begins a new line
format-keys = Keyboard
format-address = Address
format-words = Text to show
format-insert = Insert
format-bad-address = Enter a web address, such as https://example.com.
format-preview = Preview
copy-code = Copy code
code-copied = Code copied
code-selected = Your browser lets this page copy nothing. The code is selected: copy it yourself.

## At a message
preview-unavailable = The linked message is gone, or you have no access to it.
copy-text = Copy text
text-copied = Text copied
who-reacted = Who reacted
reactors-others = { $others ->
        [one] one other person
       *[other] { $others } others
    }
mark-from-here = Mark as unread
marked-from-here = Marked as unread from here
replies-new = { $replies } new
thread-news = { $replies ->
        [one] New reply to
       *[other] { $replies } new replies to
    }
thread-dismiss = Dismiss
quote-message = Quote
forward = Forward
forward-item = Forward…
forwarded = Message forwarded
forward-find = To which room or person?
forward-comment = Comment (optional)
forward-private = This is from a private conversation. People who are not in it may read your copy.
forward-outside = People of another company will read this.
forward-with-files = Attach copies of its files
forward-in-field = Message and files go into the field there, for you to send.
peer-quiet = { $name } has paused notifications.
peer-notify = Notify anyway
peer-urgent = 🔔 Urgent: { $text }
forward-files = Files are named, not copied. Whoever may read the original opens them there.
room-files-none = No files yet
room-files-none-text = Files and pictures that are sent in this room are listed here.

## Sending later
later = Send later
later-options = Schedule, or ask for confirmation
later-their-morning = In { $name }’s morning
later-both-clocks = { $there } there; for you { $when }
later-their-clock = For { $name } that is { $there }.
later-tomorrow = Tomorrow morning
later-monday = Monday morning
later-other = Another time…
later-time = Date and time ({ $zone })
later-text = Message
later-schedule = Schedule
later-on-record = Nobody in the room sees it before. It is in the company's record from now on, even if you cancel it.
later-recorded = It is in the company's record from now on.
later-no-text = Write your message first.
later-no-files = A message with files can't be scheduled. Remove them, or send it now.
later-no-ack = A scheduled message can't ask for confirmation. Ask from its menu once it is sent.
later-here = { $messages ->
        [one] Your message will be sent { $when }.
       *[other] { $messages } messages are scheduled, the next for { $when }.
    }
later-refused-here = { $messages ->
        [one] A scheduled message was not sent.
       *[other] { $messages } scheduled messages were not sent.
    }
later-unsent = Your message waits to be scheduled.
later-held = Somebody looks at your scheduled message before it is sent.
later-meant-for = To be sent { $when }
later-show = Show
later-change = Change scheduled message
later-now = Send now
later-cancel = Cancel sending
later-to-drafts = Move to drafts
later-remove = Remove from this list
later-cancelled = It will not be sent. Its text is among your drafts.

## Drafts
drafts-title = Drafts and scheduled
drafts-unsent = Not sent yet
drafts-scheduled = Scheduled
drafts-own = Drafts in this browser
drafts-kind = { $kind ->
        [forward] Comment on a message to forward
        [scheduled] Change of a scheduled message
       *[edit] Change of a message
    }
drafts-resume = Go on writing
drafts-discard = Discard this draft?
drafts-none = No drafts, nothing scheduled
drafts-none-text = What you begin to write is kept here. To send a message later, use the arrow beside Send.

## Read and confirmed
ack-ask = Ask for confirmation
ack-ask-item = Ask for confirmation…
ack-ask-text = Everybody here is asked to confirm that they have read this message. You see who has not, and they are reminded.
ack-day = By the end of
ack-final = Once the message asks for this, it can't be edited any more.
ack-ask-now = Ask
ack-add = Add to message
ack-move = Change the day to confirm by…
ack-will-ask = Readers will be asked to confirm by { $when }.
ack-drop = Don't ask
ack-not-asked = Your message was sent. This is its request for confirmation:
ack-please = Please confirm that you have read this
ack-due = By { $when }.
ack-was-due = It was due { $when }.
ack-on-record = Your name and the time go on the record, for good.
ack-confirm = I have read this
ack-done = You have read and confirmed this
ack-since = On the record since { $when }.
ack-count = { $people ->
        [0] Nobody has confirmed yet
        [one] One person has confirmed
       *[other] { $people } people have confirmed
    }
ack-who = Who has confirmed
ack-progress = Confirmed by { $done } of { $all }.
ack-remind = Remind now
ack-reminded = The others are being reminded.
ack-save = Save as CSV
ack-time = Time ({ $zone })
ack-find = Name, office or department
ack-filter = Whom to show
ack-all = All
ack-missing = Not yet
ack-confirmed = Confirmed
ack-waiting = Waiting for your confirmation

## Whom a message reaches
audience-title = Send this message?
crowd = This notifies up to { $people } people.
crowd-in-zones = This notifies up to { $people } people in { $zones } time zones.
audience-missing = { $people ->
        [one] { $names } is not in this room, and will not be notified.
       *[other] { $names } are not in this room, and will not be notified.
    }
audience-invite = Invite { $names } first
meant-who = Who is @{ $name }?
meant-nobody = Nobody: leave it as text
meant-choose = Choose who is meant.
meant-unknown = Nobody will be notified for { $names }. To mention somebody, type @ and choose them from the list.

## Threads
follow-start = Follow
follow-stop = Unfollow
follow-start-item = Follow thread
follow-stop-item = Unfollow thread
follow-on = New replies come to your inbox.
follow-off = Only mentions come to your inbox.
in-reply-to = In reply to
also-to-room = Also send to the room
also-to-talk = Also send to the conversation

## Commands
command-hint = { $name ->
        [remind] me in 2h to call Bob
        [call] Start a call
        [invite] Add @somebody to this room
        [topic] Set this room's topic
        [away] Be away, with a note if you like
        [back] Be available again
        [mute] Mute or unmute this room
        [leave] Leave this room
       *[shrug] Add ¯\\_(ツ)_/¯ to your message
    }
command-unknown = There is no command /{ $name } here. If you send it as text, everybody in the room reads it.
command-alone = /{ $name } can't have files or be scheduled. If you send it as text, everybody in the room reads it.
command-list = Commands here: { $names }
command-as-text = Send as text
command-offline = Commands need a connection. Try again once it is back.
command-remind-usage = Say when and of what: “/remind me in 2h to call Bob” or “/remind me tomorrow at 9:30 to call Bob”. It knows no dates, and does not repeat.
command-remind-time = Choose a time between now and a year from now.
command-reminder-set = Reminder set for { $when }. You find it under “Saved”.
command-invite-usage = It is not clear whom to invite. Type @ after /invite, and choose from the list.
command-invited-from-now = In this room now: { $names }. They can't read what was said before.
command-invited = In this room now: { $names }
command-topic-usage = Write the new topic after /topic.
command-away = You are away. /back makes you available again.
command-back = You are available.
command-muted = This room is muted. /mute takes that back.
command-unmuted = This room is no longer muted.
command-leave-usage = To leave this room, send /leave alone.
command-leave-private = This is a private conversation. To come back you may need an invitation.

## Long texts, and many who come in
text-unfold = Show all
text-fold = Show less
arrivals-joined = { $who } joined
arrivals-others = { $others } others
arrivals-all = Show everybody
arrivals-title = Who came in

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
`;export{e as default};