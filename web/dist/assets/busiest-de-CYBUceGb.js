var e=`busiest = Wer in der letzten Stunde am meisten geschrieben hat
busiest-text = Nur Zahlen, nie Inhalte. Jede Abfrage wird protokolliert.
busiest-look = Jetzt zählen
busiest-nobody = Niemand hat etwas geschrieben.
busiest-estimated = Es war zu viel, um alles zu zählen: Die Zahlen sind geschätzt.
busiest-wrote = { $messages ->
    [one] 1 Nachricht
   *[other] { $messages } Nachrichten
  } · { $others ->
    [one] 1 weiterer Eintrag
   *[other] { $others } weitere Einträge
  } · { $size }
`;export{e as default};