var e=`busiest = Aktivste Benutzer der letzten Stunde
busiest-text = Zeigt nur Zahlen, nie Inhalte. Jede Abfrage wird im Audit-Log protokolliert.
busiest-look = Aktivität anzeigen
busiest-nobody = Keine Aktivität in der letzten Stunde.
busiest-estimated = Wegen des hohen Aufkommens sind die Zahlen geschätzt.
busiest-wrote = { $messages ->
    [one] 1 Nachricht
   *[other] { $messages } Nachrichten
  } · { $others ->
    [one] 1 weiterer Eintrag
   *[other] { $others } weitere Einträge
  } · { $size }
`;export{e as default};