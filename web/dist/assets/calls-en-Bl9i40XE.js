var e=`call-start = Start a call
call-with = Call { $name }
call-in = Call in { $name }
call-rings = The meeting opens in a new tab. The call rings for everyone whose status isn't Busy.
call-invites = The meeting opens in a new tab, and an invitation is posted in the room. The call doesn't ring.
call-link = Meeting link ({ $hosts })
call-link-wrong = Paste an https meeting link from { $hosts }.
call-use-link = Use my own meeting link
call-use-provider = Create a new meeting on { $host }
call-recorded = Hansard logs who starts and joins the call. It doesn't record audio, video or screen sharing.
call-off-record = Hansard doesn't record this call.
call-at = Call on { $host }
call-joined = { $more ->
        [0] Joined: { $names }
       *[other] Joined: { $names } and { $more } more
    }
call-join-recent = Join the call started at { $time } instead
call-join = Join
call-ready = Your call is ready
call-open = Open meeting
call-from = { $name } is calling
call-ignore = Ignore
call-later = Decline with message
call-later-text = I can't take your call right now. I'll get back to you.
`;export{e as default};