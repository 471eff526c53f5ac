var e=`followed-only-unread = Unread only
followed-mark-read = Mark all as read
followed-incomplete = Some rooms are unavailable right now, so their threads aren't shown.
followed-none = No threads yet
followed-none-unread = No new replies
followed-none-text = Threads you start, reply to or follow appear here.
followed-no-root = The original message is unavailable.
followed-no-replies = No replies yet
followed-new = { $unread } new
followed-stop = Unfollow
followed-stopped = You unfollowed this thread.
`;export{e as default};