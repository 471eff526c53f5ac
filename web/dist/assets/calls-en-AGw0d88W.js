var e=`call-start = Start a call
call-with = Call { $name }
call-in = Call in { $name }
call-rings = The meeting opens in a new tab. It rings for those who are not busy.
call-invites = The meeting opens in a new tab, and a message invites the room. It does not ring.
call-link = Link of the meeting ({ $hosts })
call-link-wrong = Paste the https link of a meeting at { $hosts }.
call-use-link = Use my own meeting link
call-use-provider = Use a new meeting at { $host }
call-recorded = Hansard records who starts and joins the call, but not what is said or shown there.
call-off-record = What is said there is not on the record.
call-at = Call at { $host }
call-joined = { $more ->
        [0] Joined: { $names }
       *[other] Joined: { $names } and { $more } more
    }
call-join-recent = Join the call of { $time } instead
call-join = Join
call-ready = The call is ready
call-open = Open the meeting
call-from = { $name } is calling
call-ignore = Ignore
call-later = Busy, answer later
call-later-text = I can't talk right now. I'll get back to you.
`;export{e as default};