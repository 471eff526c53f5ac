var e=`## Group talks
new-message-text = Choose one person, or up to { $most } for a group conversation.
add-people = Add people
add-to-direct-text = This begins a group conversation. What you two have said stays between you.
without-person = Remove { $name }
too-many-peers = A conversation takes you and { $most } others. For more people, create a room.
begin-talk = Start writing
left-out-title = Not everybody could be added
left-out-why = { $reason ->
        [KEPT_APART] Your company's rules keep this person apart from you, or from somebody else here.
        [CONTACT_NEEDED] Your company's rules ask for an approved contact with you, or with somebody else here. Ask for it under “Contacts”.
       *[other] { $other }
    }
talk-full = This conversation is full. Give it a name to make it a room for more people.
name-talk = Give it a name
name-talk-text = The conversation becomes a private room that you own, with the same people and messages. Like other rooms it then notifies of mentions and replies only. This can't be undone.
leave-talk = Leave this conversation
leave-notes-text = These notes leave your sidebar, and you can't write here again. They stay in the company's record.
leave-talk-text = The others go on without you. You can come back only if one of them invites you.

## The sidebar
unread-first = Unread first
unread-first-text = Rooms with something unread gather at the top, beginning with what is said to you.
your-sections = Your sections
your-sections-text = Sort your rooms into up to { $most } sections. Only you see them, on all your devices.
new-section = New section
section-up = Move “{ $name }” up
section-down = Move “{ $name }” down
remove-section = Remove this section
remove-section-text = You stay in its rooms.
rooms-chosen = Rooms: { $rooms } chosen
choose-all-rooms = Choose all { $rooms }
sidebar-section = Section in your sidebar
mute-room = Mute
unmute-room = Unmute
mark-all-read = Mark all rooms as read
mark-room-read = Mark as read

## Changing a room
invite-group = Invite the people of { $name }
group-is-here = All of them are in this room already.
group-invited = Invited: { $done } of { $all }
owners-post = Only owners post
owners-post-text = The others still reply in threads, react and confirm.
rename-room = Rename
room-name-taken = Another room has this name. Choose a different one.
rename-room-text = Everybody sees the new name at once. Links to the room go on working.
archive-room = Archive
archive-room-text = Nobody can write here or join any more, and the room leaves everybody's sidebar. Its members still read and search it, and find it under “Archived rooms”. You can bring it back at any time.
unarchive-room-text = The room returns to the sidebar of all its members, who can write in it again.
make-private = Make private
make-private-text = Only its members will find and read this room; others need an invitation. Everybody who is in it stays. This can't be undone.
share-history = Share the history
share-history-text = Whoever is added from now on can read what was said here before, files included, as far back as you can. They keep that even if you stop sharing later. For somebody who is a member already to read it, remove them afterwards and add them again.
unshare-history = Stop sharing the history
unshare-history-text = Whoever is added from now on reads only what is said after that. Nobody loses what they can read today.
history-is-shared = Whoever is added can read earlier messages, too.
history-not-shared = Whoever is added reads what is said from then on.

## Rooms
filter-rooms = Filter by name or topic
invited-back = You are invited to come back
no-public-rooms = There are no public rooms yet.
room-name = Name
topic-hint = What it is about
who-may-join = Who may join
public = Everybody
public-text = Anybody in the company can find it and read all of it.
private = By invitation
private-text = Only members know of it.

## In a room
change-role = Change what { $name } may do
make = { $role ->
        [ROLE_OWNER] Make an owner
        [ROLE_GUEST] Make a guest
       *[other] Make a member
    }
remove = Remove from this room

## Messages
key-rooms = The room above or below
key-unread = The next room with something unread
key-line = A new line
key-edit = In an empty field: edit your newest message
key-messages = From the text to the messages; ↑ and ↓ walk them
key-parts = Within a message: its links, files, reactions and replies
key-complete = Names and emoji
go-on-title = Go on all the same?
go-on = Go on

## Threads, mentions and pins
inbox-reply = replied · { $room }
inbox-mention = mentioned you · { $room }
inbox-incomplete = Some rooms can't be reached now. What was said there is missing here.
inbox-only-unread = Only unread
inbox-mark-read = Mark these as read
inbox-all-read = You have read these.
inbox-messages = Mentions and replies
no-mentions = No mentions or replies yet
no-mentions-text = What somebody says to @you is listed here, and so are replies in threads that you have begun or written in.
notify-of = Notify me of
notify-choice = { $notify ->
        [ROOM_NOTIFY_ALL] Every message
        [ROOM_NOTIFY_NOTHING] Nothing
       *[other] Mentions and replies
    }

## Saved messages
no-saved = Nothing is saved
no-saved-text = Choose “Save for later” or “Remind me…” in a message's menu, and it is listed here. Only you see this list.
saved-gone = This message is no longer available.
saved-unread = Your saved messages could not be loaded
remind = Remind me
change-reminder = Change reminder
clear-reminder = Clear reminder
due-since = Due: { $time }
reminder-mail = An e-mail goes to { $email } too, if your company sends e-mails.
reminder-no-mail = No e-mail will come.

## Search
search-label = Search messages
so-many-found = { $hits ->
        [one] One message found.
       *[other] { $hits } messages found.
    }
nothing-found-text = Try fewer words, or remove a filter. A public room is searched once you have joined it.
searched-behind = Searched until { $time }. What is newer may be missing for a while.
search-silent = Search does not answer
search-silent-text = It is tried again until it does. Your rooms work all the while.
cannot-search = This can't be searched for
said-by = From
said-in = In
said-when = When
mentions-me = Mentions me
has-file = Has a file
in-room = In { $name }
last-days = { $days ->
        [one] Today
       *[other] Last { $days } days
    }
take-filter = Remove this filter
newest-first = Newest first
best-first = Best match first
direct-with = Direct message to { $name }
search-help = What you can type besides words
search-sign = { $at ->
        [0] exactly these words, one after the other
        [1] words that begin so
        [2] said by Ann, or by yourself: from:me
        [3] said in this room
        [4] from this day on; also before: and on:
        [5] what mentions you
       *[6] messages with files
    }

## Signing in
user-name-to-be = Name or e-mail that you will sign in with

## Who may talk to whom
kept-apart = You can't talk to { $name }
apart-in-room = { $name } can't be in this room
apart-in-room-why = You two may talk. But your company's rules keep { $name } apart from somebody who is in this room, or ask for an approval first.
contact-needed = Ask to talk to { $name }
whom-to-ask = If you need to, ask { $names }.
who-approves = { $names } can approve it.
contact-asked = Asked for. You hear of it here.

## The notice
notice-title = What you write here is recorded
notice-since = Version { $version }, of { $day }
notice-accept = I have read this, and agree

## Accounts
minutes = { $minutes } minutes
hours = { $hours ->
        [one] One hour
       *[other] { $hours } hours
    }
back-at = Back at
absence-note = A line for whoever is about to write
absence-note-hint = On site, reach me by phone
absence-answer = Automatic answer
absence-answer-hint = Sent once to whoever writes to you directly.
credentials = Signed in
credential = { $kind ->
        [CREDENTIAL_KIND_BROWSER] Browser
        [CREDENTIAL_KIND_PASSWORD] Password
        [CREDENTIAL_KIND_PASSKEY] Passkey
        [CREDENTIAL_KIND_INVITATION] Invitation
       *[other] Token
    }
last-used = last used { $day }
sign-out-everywhere = Sign out everywhere
change-password = Change password
password-now = Password until now
password-new = New password
add-passkey = Add a passkey
passkey-instead = Use a passkey instead of a password
password-instead = Choose a password instead
passkey-text = A passkey signs you in by your finger, your face or a PIN. It stays on this device, or in your password manager.
passkey-label = What you call it
passkey-label-hint = My laptop
passkey-added = From now on you can sign in with it.
new-token = New token
token-label = What it is for
token-life = How long it lasts
token-once = Copy the token now. It is not kept, and can't be shown again.
bots = Bots
bots-text = Programs that talk in rooms by themselves. You answer for yours.
bot-name = Name of a new bot
create-bot = Create
licences = Licences of the libraries in this page

## People, for operators
invitation-over = This invitation can't be used
join-company = Join { $company }
password-hint = At least { $characters } characters.

## Settings
theme = Theme
theme-auto = System
theme-light = Light
theme-dark = Dark
language = Language
language-auto = Like the browser
notify-text = Of talks, calls, mentions, replies and reminders, on this device.
emails-on = E-mails: reminders, and what waits while I am away
notify-refused = Your browser refuses notifications from here. Allow them in its settings first.
quiet-weekends = Not on Saturdays and Sundays
quiet-urgent = Let urgent direct messages through
quiet-urgent-text = Also while you are busy. Whoever writes to you directly can see your quiet times.
quiet-hours = Not at these times

## Isolation and failover
search-incomplete = These results are incomplete, because some rooms cannot be reached right now.

## Rooms, search and account details
archived-no-join = This room is archived, and takes no new members.
no-room = No such room
no-room-text = It does not exist, or it is not open to you.
past-room = You are not in this room any more. What you had read stays here.
to-rooms = To your rooms
more-people = Show more
italic = Italic
keys = Keyboard
version-now = Now
version-earlier = Earlier
version-first = First
in-an-hour = In 1 hour
this-evening = This evening
tomorrow = Tomorrow
next-monday = Next Monday
other-time = Or choose a date and time
times-in-zone = Time zone: { $zone }.
time-missing = Enter a date and a time.
time-past = That time has passed. Choose one in the future.
me = me
find-room = Find a room by name
time-zone = Time zone
`;export{e as default};