var e=`busiest = Most active users in the last hour
busiest-text = Shows counts only, never message content. Each query is recorded in the audit log.
busiest-look = Show activity
busiest-nobody = No activity in the last hour.
busiest-estimated = These counts are estimates because of the high volume.
busiest-wrote = { $messages ->
    [one] 1 message
   *[other] { $messages } messages
  } · { $others ->
    [one] 1 other entry
   *[other] { $others } other entries
  } · { $size }
`;export{e as default};