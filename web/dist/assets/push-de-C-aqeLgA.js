var e=`push-state = { $state ->
    [on] Dieses Gerät wird auch benachrichtigt, wenn Hansard geschlossen ist.
    [pending] Push-Benachrichtigungen werden eingerichtet …
    [no-worker] Sie werden nur benachrichtigt, solange Hansard geöffnet ist, da Ihr Unternehmen Push nicht eingerichtet hat. Wenden Sie sich an Ihre IT.
    [unsupported] Dieser Browser empfängt keine Benachrichtigungen, wenn Hansard geschlossen ist. Verwenden Sie einen anderen Browser und kein privates Fenster.
    [token] Sie werden nur benachrichtigt, solange Hansard geöffnet ist, da Sie ein Token verwenden. Melden Sie sich an, um Push-Benachrichtigungen zu erhalten.
    [refused] Sie werden nur benachrichtigt, solange Hansard geöffnet ist, da Ihr Unternehmen den Push-Dienst dieses Browsers nicht erlaubt. Verwenden Sie einen anderen Browser.
    [failed] Sie werden nur benachrichtigt, solange Hansard geöffnet ist, da die Anmeldung beim Push-Dienst fehlgeschlagen ist. Prüfen Sie Ihre Verbindung, verwenden Sie kein privates Fenster und laden Sie die Seite neu.
   *[off] Aktivieren Sie Benachrichtigungen, um sie auch zu erhalten, wenn Hansard geschlossen ist.
}
push-home-screen = Tippen Sie auf dem iPhone oder iPad auf „Teilen“ und dann auf „Zum Home-Bildschirm“. Öffnen Sie Hansard von dort und aktivieren Sie Benachrichtigungen in den Einstellungen.
push-understood = Verstanden
push-devices = Geräte mit Push-Benachrichtigungen
push-this-device = Dieses Gerät
push-since = Hinzugefügt: { $day }
push-remove = Entfernen
push-test = Testbenachrichtigung senden
push-test-sent = Testbenachrichtigung an Ihre Geräte gesendet.
push-test-body = Benachrichtigungen funktionieren auf diesem Gerät.
push-messages = Neue Nachrichten
push-unsent = Eine Ihrer Nachrichten wurde noch nicht gesendet.
`;export{e as default};