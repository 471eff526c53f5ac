var e=`files-with-it = Files that go with it
files-going = This goes out by itself once its files are there.
files-not-yet = Not yet
file-away = Remove { $name }
file-sending = { $name } is on its way
file-sent = { $sent } of { $size }
file-waiting = Waits for the connection
file-state = { $state ->
        [FILE_STATE_INFECTED] Closed for everybody: a virus was found in it. If you need it, ask who sent it for a clean copy.
        [FILE_STATE_UNSCANNABLE] Closed for everybody: it could not be checked for viruses, such as for its password. Your records officers can open it.
       *[FILE_STATE_WAITING] Being checked for viruses. It opens here by itself.
    }
file-save = Save { $name }
save-file = Save
picture-open = Show { $name }
picture-previous = Previous picture
picture-next = Next picture
picture-place = { $place } of { $all }
picture-failed = This picture can't be shown here. Save it to look at it.
files-most = A message takes { $most } files. Send the others with the next one.
file-too-large = { $name } is too large: { $most } is the most.
`;export{e as default};