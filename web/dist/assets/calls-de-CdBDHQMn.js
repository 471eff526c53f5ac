var e=`call-start = Anruf starten
call-with = { $name } anrufen
call-in = Anruf in { $name }
call-rings = Das Meeting öffnet sich in einem neuen Tab. Es klingelt bei allen, die nicht beschäftigt sind.
call-invites = Das Meeting öffnet sich in einem neuen Tab, und eine Nachricht lädt den Raum ein. Es klingelt nicht.
call-link = Link des Meetings ({ $hosts })
call-link-wrong = Hier gehört der https-Link eines Meetings bei { $hosts } hin.
call-use-link = Eigenen Meeting-Link verwenden
call-use-provider = Neues Meeting bei { $host } verwenden
call-recorded = Hansard hält fest, wer den Anruf startet und wer teilnimmt, aber nicht, was dort gesagt oder gezeigt wird.
call-off-record = Was dort gesagt wird, hält Hansard nicht fest.
call-at = Anruf bei { $host }
call-joined = { $more ->
        [0] Beigetreten: { $names }
       *[other] Beigetreten: { $names } und { $more } weitere
    }
call-join-recent = Stattdessen zum Anruf von { $time }
call-join = Teilnehmen
call-ready = Der Anruf ist bereit
call-open = Meeting öffnen
call-from = { $name } ruft an
call-ignore = Ignorieren
call-later = Später melden
call-later-text = Ich kann gerade nicht sprechen und melde mich später.
refused-call-barred = Die Firma erlaubt diesen Anruf nicht. Wer Hansard betreibt, weiß mehr.
refused-no-call = Diesen Anruf gibt es nicht mehr.
`;export{e as default};