## Group DMs
new-message-text = Select one person, or up to { $most } for a group DM.
add-people = Add people
add-to-direct-text = Adding people starts a group DM. They won't see your earlier direct messages.
without-person = Remove { $name }
too-many-peers = A group DM can include up to { $most } other people. For a larger group, create a room.
begin-talk = Start conversation
left-out-title = Some people couldn't be added
left-out-why = { $reason ->
        [KEPT_APART] Company policy doesn't allow this person to message you or another member.
        [CONTACT_NEEDED] Company policy requires an approved contact request between this person and you or another member. Send a request from “Contacts”.
       *[other] { $other }
    }
talk-full = This group DM is full. Convert it to a private room to add more people.
name-talk = Convert to private room
name-talk-text = This conversation will become a private room with the same members and messages, and you will be its owner. As in other rooms, only mentions and replies will trigger notifications. This can't be undone.
leave-talk = Leave conversation
leave-notes-text = These notes will be removed from your sidebar, and you won't be able to add to them. They stay in your company's audit log.
leave-talk-text = The conversation will continue without you. You can rejoin only if a member invites you.

## The sidebar
unread-first = Unread first
unread-first-text = Show unread conversations at the top, starting with those addressed to you.
your-sections = Your sections
your-sections-text = Organise your rooms into up to { $most } sections. Sections are visible only to you and sync across your devices.
new-section = New section
section-up = Move “{ $name }” up
section-down = Move “{ $name }” down
remove-section = Delete section
remove-section-text = You won't leave any rooms.
rooms-chosen = Rooms: { $rooms } selected
choose-all-rooms = Select all { $rooms }
sidebar-section = Sidebar section
mute-room = Mute
unmute-room = Unmute
mark-all-read = Mark all rooms as read
mark-room-read = Mark as read

## Changing a room
invite-group = Invite members of { $name }
group-is-here = Everyone in this group is already in the room.
group-invited = Invited: { $done } of { $all }
group-and-others = { $names } and { $others } more
group-stop = Stop
request-approval = Request approval
room-group = Automatic membership
room-group-label = Members follow
room-group-none = No group
room-group-everyone = Everyone (default room)
room-group-text = { $effect ->
        [everyone] All current and future employees are added. Those who leave the room are not added again.
        [public] The group's current and future members are added. No one is removed from a public room.
        [private] The group's current and future members are added. Those who leave the group are removed from the room. Other members stay.
       *[none] No one is added or removed automatically. Current members stay.
    }
room-follows-everyone = All employees are added automatically.
room-follows-group = Members follow the group { $name }.
owners-post = Only owners can post
owners-post-text = Other members can still reply in threads, react and confirm that they have read a message.
rename-room = Rename
room-name-taken = A room with this name already exists. Choose a different name.
rename-room-text = Everyone will see the new name immediately. Existing links to the room will still work.
archive-room = Archive
archive-room-text = No one will be able to post or join, and the room will be removed from everyone's sidebar. Members can still read and search it under “Archived rooms”. You can unarchive it at any time.
unarchive-room-text = The room will reappear in every member's sidebar, and members can post again.
make-private = Make private
make-private-text = Only members will be able to find and read this room. Current members keep their access, and new members need an invitation. This can't be undone.
share-history = Share history
share-history-text = Members added from now on can see earlier messages and files, as far back as you can. They keep this access if you stop sharing later. To give an existing member access, share the history, then remove and re-add them.
unshare-history = Stop sharing history
unshare-history-text = Members added from now on won't see earlier messages. Current members keep their access.
history-is-shared = New members can see earlier messages.
history-not-shared = New members can't see earlier messages.

## Rooms
welcome = Welcome
welcome-text = Rooms organise conversations by team or topic. To get started, join a room or send a direct message.
welcome-keys = Press { $jump } to jump to a room or person, or { $keys } for all keyboard shortcuts.
welcome-guest = You aren't in a room yet. It will appear here as soon as you are added. If that takes long, ask the person who invited you.
filter-rooms = Filter by name or topic
invited-back = You're invited to rejoin
no-public-rooms = There are no public rooms yet.
room-name = Name
topic-hint = What is this room about?
who-may-join = Visibility
public = Public
public-text = Anyone in your company can find this room and read its full history.
private = Private
private-text = Only invited members can see this room.

## In a room
change-role = Manage { $name }
make = { $role ->
        [ROLE_OWNER] Make owner
        [ROLE_GUEST] Make guest
       *[other] Make member
    }
remove = Remove from room

## Messages
key-rooms = Previous or next room
key-unread = Previous or next unread room
key-line = New line
key-edit = Edit your last message (when the message box is empty)
key-messages = Focus the message list, then move with ↑ and ↓
key-parts = Move between a message's links, files, reactions and replies
key-complete = Mention someone or insert an emoji
go-on-title = Continue anyway?
go-on = Continue

## Threads, mentions and pins
inbox-reply = replied · { $room }
inbox-mention = mentioned you · { $room }
inbox-incomplete = Some rooms are unavailable right now, so their messages aren't shown.
inbox-only-unread = Unread only
inbox-mark-read = Mark these as read
inbox-all-read = No unread messages in this list.
inbox-messages = Mentions and replies
no-mentions = No mentions or replies yet
no-mentions-text = Your @mentions appear here, along with replies to threads you started or replied to.
notify-of = Notify me about
notify-choice = { $notify ->
        [ROOM_NOTIFY_ALL] All messages
        [ROOM_NOTIFY_NOTHING] Nothing
       *[other] Mentions and replies
    }

## Saved messages
no-saved = No saved messages
no-saved-text = To add a message, choose “Save for later” or “Remind me…” in its menu. Only you can see this list.
saved-gone = This message is no longer available.
saved-unread = Couldn't load your saved messages
remind = Remind me
change-reminder = Change reminder
clear-reminder = Clear reminder
due-since = Due: { $time }
reminder-mail = You'll also get an e-mail at { $email } if your company has set up e-mail notifications.
reminder-no-mail = No e-mail will be sent.

## Search
search-label = Search messages
so-many-found = { $hits ->
        [one] 1 message found.
       *[other] { $hits } messages found.
    }
nothing-found-text = Try fewer keywords or remove a filter. To search a public room, join it first.
searched-behind = Results include messages up to { $time }. Newer messages may take a while to appear.
search-silent = Search is unavailable
search-silent-text = Your search will be retried automatically. Messaging is not affected.
cannot-search = Couldn't run this search
said-by = From
said-in = In
said-when = Date
mentions-me = Mentions me
has-file = Has a file
in-room = In { $name }
last-days = { $days ->
        [one] Today
       *[other] Last { $days } days
    }
take-filter = Remove filter
newest-first = Newest first
best-first = Most relevant
direct-with = Direct message to { $name }
search-help = Search tips
search-sign = { $at ->
        [0] this exact phrase
        [1] words with this prefix
        [2] messages from Ann; use from:me for your own
        [3] messages in this room
        [4] messages since this date; before: and on: also work
        [5] messages that mention you
       *[6] messages with files
    }

## Signing in
user-name-to-be = User name or e-mail for signing in

## Policy
kept-apart = You can't message { $name }
apart-in-room = { $name } can't be added to this room
apart-in-room-why = You can message each other directly. However, company policy blocks contact between { $name } and another member of this room, or requires approval first.
contact-needed = Request approval to message { $name }
whom-to-ask = For help, contact { $names }.
who-approves = { $names } can approve your request.
contact-asked = Request sent. Check its status under “Contacts”.

## The notice
notice-title = Your messages are recorded
notice-since = Version { $version }, published { $day }
notice-accept = I have read and accept this notice

## Accounts
minutes = { $minutes } minutes
hours = { $hours ->
        [one] 1 hour
       *[other] { $hours } hours
    }
back-at = Back at
absence-note = Out-of-office note
absence-note-hint = On site, reach me by phone
absence-answer = Automatic reply
absence-answer-hint = Sent once to each person who sends you a direct message.
credentials = Sign-in and security
credential = { $kind ->
        [CREDENTIAL_KIND_BROWSER] Browser
        [CREDENTIAL_KIND_PASSWORD] Password
        [CREDENTIAL_KIND_PASSKEY] Passkey
        [CREDENTIAL_KIND_TOTP] Authenticator app
        [CREDENTIAL_KIND_INVITATION] Invitation
       *[other] Token
    }
add-second-factor = Set up authenticator app
last-used = last used { $day }
sign-out-everywhere = Sign out everywhere
change-password = Change password
password-now = Current password
password-new = New password
add-passkey = Add a passkey
passkey-instead = Use a passkey instead of a password
password-instead = Use a password instead
passkey-text = A passkey lets you sign in with your fingerprint, facial recognition or a PIN. It is stored on this device or in your password manager.
passkey-label = Passkey name
passkey-label-hint = My laptop
passkey-added = Passkey added. You can now use it to sign in.
new-token = New token
token-label = Description
token-full = Full access
token-full-hint = Grants all of your account’s permissions, not only chat. Needed for administration on the command line.
token-life = Expires after
token-once = Copy this token now. You won't be able to see it again.
bots = Bots
bots-text = Bots are programs that post in rooms automatically. You are responsible for the bots you own.
bot-name = New bot name
create-bot = Create
licences = Open-source licences

## Invitations
invitation-over = This invitation can't be used
invitation-over-text = This link has expired or was already used. If you have an account, sign in. Otherwise, ask the person who invited you for a new link.
join-bad-name = This user name isn't allowed. Use the e-mail address at which you were invited.
join-company = Join { $company }
password-hint = At least { $characters } characters.
invited-by = { $name } has invited you.

## Password resets
reset-title = Reset your password
reset-text = Guests can request a link by e-mail. If you are an employee, contact your IT team.
reset-send = Send link
reset-failed = The link couldn't be requested. Try again, or contact the person who invited you.
reset-requested = If a guest account has this user name, a link is on its way to its e-mail address.
reset-no-email = If no e-mail arrives within a few minutes, check your spam folder and the user name. Then contact the person who invited you, or your IT team.
back-to-sign-in = Back to sign-in
reset-choose = Choose a new password
reset-save = Save and sign in

## Settings
theme = Theme
theme-auto = System
theme-light = Light
theme-dark = Dark
language = Language
language-auto = Browser default
notify-text = Direct messages, calls, mentions, replies and reminders on this device.
emails-on = E-mail me about reminders and missed messages
notify-refused = Your browser is blocking notifications from this site. Allow them in your browser settings.
quiet-weekends = Pause notifications on Saturdays and Sundays
quiet-urgent = Allow urgent direct messages
quiet-urgent-text = Also applies when your status is Busy. People who message you directly can see your quiet hours.
quiet-hours = Quiet hours

## Isolation and failover
search-incomplete = These results are incomplete, because some rooms or older messages are unavailable right now.

## Rooms, search and account details
open-archive = This room is archived. You can join it to read and search its imported history.
join-to-read = Join to read
order = Sort by
archived-no-join = This room is archived, so you can't join it.
no-room = Room not found
no-room-text = This room doesn't exist, or you don't have access to it.
past-room = You are no longer a member of this room. You can still see the messages you had access to.
to-rooms = Back to your rooms
more-people = Show more
italic = Italic
keys = Keyboard shortcuts
version-now = Current
version-earlier = Earlier
version-first = Original
in-an-hour = In 1 hour
this-evening = This evening
tomorrow = Tomorrow
next-monday = Next Monday
other-time = Or choose a date and time
times-in-zone = Time zone: { $zone }.
time-missing = Enter a date and a time.
time-past = That time has passed. Choose a time in the future.
me = me
find-room = Find a room by name
time-zone = Time zone

## Webhooks
webhooks = Webhooks

## Pinned messages
unpin = Unpin
no-pins = No pinned messages
no-pins-text = To keep an important message easy to find, choose “Pin for everyone” in its menu.

## A user's card
their-time = Local time
write = Message
invitation-pending = Invited, but has not accepted yet
profile-organisation = Organisation
profile-sponsor = Sponsor
member-ended = Access ended · { $name }
