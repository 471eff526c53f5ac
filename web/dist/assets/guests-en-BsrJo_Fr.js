var e=`## Inviting a guest
guest-invite = Invite a guest
guest-organisation = Organisation
guest-organisation-text = The guest's company. Guests of different organisations can't share a room.
guest-organisation-fixed = This room has guests of this organisation. For a guest of another one, create a separate room.
guest-confirm = This guest works for { $organisation }
guest-other-domain = The room's guests have addresses in another domain. If this is another customer, create a separate room.
guest-of-other = This is your guest from { $other }, so they need a separate room. If that organisation is wrong, end their account first.
guest-last-day = Access until
guest-last-day-text = { $days ->
        [one] At most 1 day from today. You can extend it later.
       *[other] At most { $days } days from today. You can extend it later.
    }
guest-method = Invitation
guest-by-email = Send by e-mail
guest-by-link = Copy a link
guest-history = Guests can't see earlier messages without approval.
guest-added = { $name } was added to this room.
guest-has-account = They already have an account, so no invitation is needed.
guest-refused = { $reason ->
        [KEPT_APART] This guest can't join this room: it has guests of another organisation, or company policy doesn't allow it. Invite them to a separate room.
        [NOT_ALLOWED] This guest was removed from the room. Ask an owner of the room to add them again.
       *[TOO_MANY] You have reached the limit for sponsored guests. Ask a colleague or an operator to invite this guest.
    }
refused-guest-end-invalid = Company policy doesn't allow this date. Choose an earlier one that is in the future.
refused-mailed-recently = An e-mail to this guest was requested less than five minutes ago. Try again later, or create a link.

## Delivering an invitation
guest-invitation = Invitation for { $name }
guest-link = Send this link to { $name }. It works once, and replaces any earlier link.
guest-link-instead = Create a link instead
guest-email = { $state ->
        [sent] The invitation is on its way to { $email }.
        [queued] The e-mail to { $email } is still queued. Your company may not have set up e-mail. You can leave it queued, or cancel it by creating a link.
       *[sending] Sending the invitation to { $email }…
    }

## The sponsor's guests
guests-title = Guests
guests-text = To invite a guest, open a room's details and choose “Invite”, then “Invite a guest”.
guest-state = { $state ->
        [active] Active
        [invited] Invited
        [queued] E-mail queued
        [no-link] No valid invitation
       *[ended] Ended
    }
guest-until = access until { $day }
guest-extend = Extend
guest-reactivate = Reactivate
guest-end = End now
guest-end-text = { $name } will be signed out, and won't be able to sign in again. Their messages are kept. You can reactivate the account later.
guest-send-again = Send e-mail again
guest-new-link = Copy a new link

## Requests for room access
access-title = Request approval to add { $name }
access-text = Company policy requires approval before { $name } can join this room.
access-approvers = { $names } can approve your request.
access-reason-text = Name the room and the customer. The approver may not be in this room.
access-history = Include earlier messages
access-history-text = Otherwise they see only messages sent after they join.
access-history-unshared = This room doesn't share its history. This takes effect only if an owner chooses “Share history” before the approval.
access-requested = Request sent. { $name } will be added once it is approved. Check its status under “Contacts”.
access-ask = { $who } wants to add { $whom } to { $room }
access-other-room = a room that you are not in
access-with-history = Includes earlier messages
access-approve-from-now = Approve without history
`;export{e as default};