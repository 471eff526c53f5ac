var e=`files-with-it = Attachments
files-going = Sends when the upload finishes.
files-not-yet = Cancel
file-away = Remove { $name }
file-sending = Uploading { $name }
file-sent = { $sent } of { $size }
file-waiting = Waiting for connection
file-state = { $state ->
        [FILE_STATE_INFECTED] Blocked: virus detected. Ask the sender for a clean copy.
        [FILE_STATE_UNSCANNABLE] Blocked: this file couldn't be scanned for viruses. It may be password-protected. A records officer can release it.
       *[FILE_STATE_WAITING] Scanning for viruses…
    }
file-save = Download { $name }
save-file = Download
picture-open = View { $name }
picture-previous = Previous image
picture-next = Next image
picture-place = { $place } of { $all }
picture-failed = No preview available. Download the image to view it.
files-most = You can attach up to { $most } files per message. Send the rest in another message.
file-too-large = { $name } is too large. The limit is { $most }.
`;export{e as default};