var e=`busiest = Who wrote most in the last hour
busiest-text = Numbers alone, never what was said. Each look is on record.
busiest-look = Count now
busiest-nobody = Nobody has written anything.
busiest-estimated = There was too much to count all of it: the numbers are estimated.
busiest-wrote = { $messages ->
    [one] 1 message
   *[other] { $messages } messages
  } · { $others ->
    [one] 1 other entry
   *[other] { $others } other entries
  } · { $size }
`;export{e as default};