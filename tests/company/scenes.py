"""Conversation templates for an instrument maker's staff. A scene has several turns, each with alternative wordings.

The first turn opens a topic, and the others reply in order. A turn that starts with `>` is sent by the user who
opened the topic. conversations.py fills in the `{…}` placeholders.
"""

SCENES: dict[str, tuple[tuple[str, ...], ...]] = {
    "fault": (
        (
            "{thing} has been dropping readings in {place} since {time}. Is anyone on it?",
            "Heads up: {place} reports that {thing} restarts every {n} minutes.",
            "We have {n} alarms from {place}, all of them from {thing}.",
            "{thing} is stuck at {pct} % again. {ticket} has the log.",
            "Two customers in {place} can't reach {thing} this morning.",
        ),
        (
            "Looking. Does it happen with the old firmware as well?",
            "I saw that too, around {time}. Which revision is it?",
            "Could be {part}. Can you send me the log?",
            "Is {place} the only site?",
            "That smells like {part}. Give me ten minutes.",
        ),
        (
            ">Revision {n}. The log is in {ticket}.",
            ">Only there, as far as I can see.",
            ">Yes, and it gets worse with every restart.",
            ">{n} units, all from the same batch.",
            ">Hard to say. It began right after last week's update.",
        ),
        (
            "Found it: {part} times out after {n} ms, and there is no retry.",
            "It is {part}. The limit is {pct} % too low for warm water.",
            "I can reproduce it on the bench with {part} unplugged.",
            "The batch has the wrong resistor next to {part}.",
            "Not {part}, as it turns out. The clock was {n} seconds off.",
        ),
        (
            "Nice find. Do we roll it out today, or wait for {day}?",
            "Good. Please note it in {ticket} so that support can see it.",
            "Then {name} should hear of it before the next delivery.",
            "That explains the call from {place} last week, too.",
        ),
        (
            ">The fix is on {n} units now, and it is quiet.",
            ">Rolled out. I'll watch it until {time}.",
            ">Done, thanks everybody. {ticket} can be closed.",
            ">Looks good so far: {pct} % of the readings are back.",
        ),
    ),
    "review": (
        (
            "Could someone look over my change to {part}? It is {n} lines: {link}",
            "{ticket} is ready for review. It touches {part} and the tests.",
            "Who knows {part} well enough to review {link} before {day}?",
            "I have rewritten how {thing} connects to {part}. Eyes welcome: {link}",
        ),
        (
            "I'll take it after lunch.",
            "On it. Anything that I should look at first?",
            "{name} wrote the first version and may want to see it.",
            "Can do, but not before {time}.",
        ),
        (
            ">Mostly the way errors are passed on. The rest is moved, not changed.",
            ">Begin with the test, it tells the story.",
            ">No hurry, {day} is fine.",
            ">The part about {part} is what I am least sure of.",
        ),
        (
            "Two remarks: the name `{code}` says little, and the limit of {n} needs a reason.",
            "Looks right to me. Could `{code}` be tested with an empty list as well?",
            "I would keep `{code}` private. Else it is good to go.",
            "What happens if {part} answers twice? I don't see that case.",
        ),
        (
            ">Good point. Changed.",
            ">It is covered by the test above, but I have made that clearer.",
            ">Renamed, and the limit has its comment.",
            ">You are right, that would have hurt. Fixed in the last commit.",
        ),
    ),
    "plan": (
        (
            "What do we want to have done for {thing} by {day}?",
            "Planning for the next two weeks: I suggest {thing} first, then {part}.",
            "We have {n} open points on {thing}. Which of them can wait?",
            "{name} asks whether {thing} will be ready for the fair in {place}.",
        ),
        (
            "From my side {part} is the long pole: {n} days at least.",
            "I could begin with {part} tomorrow.",
            "Documentation needs a week after everything else has stopped moving.",
            "{place} only needs the display. The rest can follow.",
        ),
        (
            "Do we still want to support the old housing? That costs us {n} days.",
            "Has anybody asked purchasing about {part}? The last order took {n} weeks.",
            "I'd rather ship less, and have it right.",
            "The laboratory has a free slot on {day}.",
        ),
        (
            ">Agreed. Let's leave the old housing out.",
            ">Then {part} goes first. I'll write it down in {ticket}.",
            ">Fine. We look at it again on {day}.",
            ">Who takes the test plan?",
        ),
        (
            "I do.",
            "Me, if {name} helps with {part}.",
            "Put my name there, and remind me on {day}.",
            "I can, once {ticket} is through.",
        ),
    ),
    "customer": (
        (
            "{place} wants {n} more units of {thing} before the end of the month. Can we do that?",
            "The waterworks in {place} ask for a quote on {thing}, with {part} included.",
            "Call from {place}: they like {thing}, but the display is too dark outdoors.",
            "Has anybody been to the site in {place}? They ask how to mount {thing} on a narrow pipe.",
        ),
        (
            "We have {n} on the shelf. The rest comes on {day}.",
            "I was there last year. There is room for {thing} if the valve is turned by a quarter.",
            "Depends on {part}. I'll ask operations.",
            "They had the same question in spring. The answer is in {ticket}.",
        ),
        (
            ">Great, may I tell them {day}?",
            ">They also want to know about maintenance.",
            ">Could you put that into two sentences that I can forward?",
            ">They are in a hurry, as always.",
        ),
        (
            "Yes, {day} is safe.",
            "Say {day}, and we will try to be earlier.",
            "Once a year, half an hour, and no special tools.",
            "Sure: {thing} needs {n} cm of straight pipe. Everything else we bring along.",
        ),
        (
            ">Perfect. They'll be happy.",
            ">Sent. I'll let you know what they say.",
            ">Thanks! I owe you a coffee.",
        ),
    ),
    "question": (
        (
            "Where do I find the drawings of {part}?",
            "Does anybody remember why {thing} measures every {n} seconds, and not more often?",
            "Is there a template for the report about {place}?",
            "How do I order a replacement for {part}?",
            "Which of the two cables goes with {thing}? The labels have come off.",
        ),
        (
            "In the shared folder, under {code}. The newest one is from last spring.",
            "It was about the battery: {n} seconds give us {n} months.",
            "Ask {name}, who did the last one.",
            "The grey one. The black one is for {part}.",
            "There is a page about it: {link}",
        ),
        (
            ">Found it, thank you.",
            ">Ah, that makes sense.",
            ">Thanks! I'll write that down for the next one who asks.",
            ">You saved my morning.",
        ),
    ),
    "handover": (
        (
            "Good morning! Overnight: {n} calls, nothing urgent. {ticket} waits for an answer from {place}.",
            "Handover to the next shift: {thing} in {place} is back, {part} is on its way.",
            "I'm off in ten minutes. Who takes {ticket}?",
            "Quiet night here. {place} will call again at {time}.",
        ),
        (
            "Good morning. I take {ticket}.",
            "Thanks, sleep well!",
            "Got it. Is there anything that I should tell {place}?",
            "Noted. {name} is on call until {time}.",
        ),
        (
            ">Just that {part} comes by courier.",
            ">No, they know everything. Have a quiet one!",
            ">Only if they ask. The details are in {ticket}.",
        ),
    ),
    "lunch": (
        (
            "Anybody up for lunch at {time}? The place at the corner has dumplings today.",
            "There is cake in the kitchen upstairs, {n} pieces. First come, first served.",
            "Whose bicycle is it that blocks the door to the workshop?",
            "The coffee machine asks for {part}. I am serious.",
            "Who joins the run around the lake on {day}?",
        ),
        (
            "Count me in.",
            "Not today, I have a call with {place}. Save me a piece?",
            "Me! Give me five minutes.",
            "I would, but {thing} needs me.",
            "Only if {name} comes as well.",
        ),
        (">See you downstairs.", ">Then we are {n}. I'll reserve a table.", ">Deal.", ">Too late, it is all gone."),
    ),
    "numbers": (
        (
            "The figures for {place} are in: {pct} % above plan.",
            "We returned {n} units of {thing} last month. That is {pct} % of what we sold.",
            "Purchasing pays {pct} % more for {part} from {day} on.",
            "{thing} brought in {n} new customers this quarter.",
        ),
        (
            "Is that with or without {place}?",
            "Better than I had feared.",
            "How does that compare with last year?",
            "Do we know why?",
        ),
        (
            ">Without. With it we are at {pct} %.",
            ">Last year it was {pct} %, so we are on the right way.",
            ">Mostly because of {part}. {name} has the details.",
            ">Not yet. I'll ask around until {day}.",
        ),
        (
            "Let's put that on one page for the meeting on {day}.",
            "Thanks. Could you add a line on {thing}?",
            "Good work, everybody.",
        ),
    ),
}  # fmt: skip

# The values for the placeholders in the scenes.
WORDS: dict[str, tuple[str, ...]] = {
    "thing": (
        "the flow meter", "the new pump controller", "the level gauge", "the pressure logger", "the gateway",
        "the field tablet", "the leak detector", "the valve actuator", "the dosing unit", "the billing export",
        "the customer portal", "the mobile app", "the turbidity sensor", "the remote display",
        "the service dashboard", "the demo rig",
    ),
    "part": (
        "the radio module", "the power supply", "the gasket kit", "the calibration table", "the temperature probe",
        "the boot loader", "the message queue", "the housing", "the import job", "the antenna",
        "the mounting bracket", "the login page", "the battery pack", "the error handling", "the data model",
        "the relay board", "the time server", "the price list",
    ),
    "place": (
        "Tacoma", "Portsmouth", "Duluth", "Mysore", "Mangalore", "Pueblo", "Hobart", "Rotterdam", "Gdynia", "Trieste",
        "Aarhus", "Chennai", "Halifax", "Santa Fe", "the north plant", "the harbour", "hall 3", "the test field",
    ),
    "day": (
        "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "next week", "the 14th", "the 23rd",
        "the end of the month",
    ),
    "time": (
        "7:40", "9:15", "10:30", "noon", "12:45", "14:00", "15:20", "half past four", "18:05",
    ),
    "code": (
        "flow_rate", "retry_after", "ValveState", "readings/raw", "parse_frame", "open_valve", "HousingB2",
        "drift_limit", "late_sum",
    ),
}  # fmt: skip

# Remarks that are occasionally appended to a message.
TAILS = (
    "I'll update {ticket}.", "More on {day}.", "Any objections?", "Sorry for the noise.",
    "{name} knows more about it.", "No rush.", "Just so that everybody knows.", "We should discuss it on {day}.",
    "🙂", "🎉", "I have written it down.", "Fingers crossed!", "That took me {n} minutes, by the way.",
    "It is in {ticket}.", "Let me know.", "(I am in {place} today.)",
)  # fmt: skip
REACTIONS = ("👍", "🎉", "😀", "❤️", "👀", "✅", "🙏", "🚀", "done")
