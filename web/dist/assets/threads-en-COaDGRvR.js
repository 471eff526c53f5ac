var e=`followed-only-unread = Only unread
followed-mark-read = Mark all as read
followed-incomplete = Some rooms can't be reached now. Their threads are missing here.
followed-none = No threads yet
followed-none-unread = No new replies
followed-none-text = Threads that you begin, write in or follow are listed here.
followed-no-root = The first message can't be shown.
followed-no-replies = No replies yet
followed-new = { $unread } new
followed-stop = Unfollow
followed-stopped = You no longer follow this thread.
`;export{e as default};