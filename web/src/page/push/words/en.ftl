push-state = { $state ->
    [on] This device receives notifications even when Hansard is closed.
    [pending] Setting up push notifications…
    [no-worker] Notifications work only while Hansard is open, because your company hasn't set up push notifications. Contact your IT team.
    [unsupported] This browser can't receive notifications when Hansard is closed. Try another browser, with private browsing turned off.
    [token] Notifications work only while Hansard is open, because you're using an access token. Sign in to get push notifications.
    [refused] Notifications work only while Hansard is open, because your company doesn't allow this browser's push service. Try another browser.
    [failed] Notifications work only while Hansard is open, because this browser couldn't subscribe to its push service. Check your connection, turn off private browsing, and reload the page.
   *[off] Turn on notifications to receive them even when Hansard is closed.
}
push-home-screen = To get notifications on an iPhone or iPad, tap Share, then “Add to Home Screen”. Open Hansard from your Home Screen and turn on notifications in Settings.
push-understood = Got it
push-devices = Devices with push notifications
push-this-device = This device
push-since = Added { $day }
push-remove = Remove
push-test = Send a test notification
push-test-sent = Test notification sent to your devices.
push-test-body = Notifications work on this device.
push-messages = New messages
push-unsent = You have an unsent message.
