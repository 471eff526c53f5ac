"""Sample texts other than plain English prose: other languages and scripts, code, tables, long words and links."""

# Short conversations, by language.
CONVERSATIONS: dict[str, tuple[tuple[str, ...], ...]] = {
    "de": (
        (
            "Guten Morgen zusammen! Ist der Prüfbericht für die Stadtwerke schon fertig?",
            "Fast. Es fehlt noch die Durchflussmengenmessgerätekalibrierungsbescheinigung.",
            "Schönes Wort. Schaffen wir es bis Donnerstag?",
            "Ja, wenn das Labor heute die letzten zwei Geräte misst.",
        ),
        (
            "Weiß jemand, warum die Anzeige in Größe und Schärfe abweicht?",
            "Das liegt an der neuen Schrift. Ich stelle sie zurück.",
            "Danke, jetzt passt es wieder.",
        ),
    ),
    "hi": (
        (
            "नमस्ते! क्या नए पंप कंट्रोलर का परीक्षण पूरा हो गया है?",
            "लगभग। दो रीडिंग अभी बाकी हैं, शाम तक हो जाएगा।",
            "बहुत अच्छा। रिपोर्ट मुझे भी भेज देना।",
            "ज़रूर, पाँच बजे तक मिल जाएगी।",
        ),
        ("कल की बैठक कितने बजे है?", "सुबह साढ़े दस बजे, तीसरी मंज़िल पर।", "ठीक है, धन्यवाद!"),
    ),
    "ja": (
        (
            "おはようございます。流量計の新しいファームウェアはもう試しましたか。",
            "はい、昨日から三台で動かしています。今のところ問題ありません。",
            "よかったです。では来週、残りの装置も更新しましょう。",
            "了解しました。手順書を準備しておきます。",
        ),
        ("会議室の予約は取れましたか。", "午後二時から取れました。", "ありがとうございます。"),
    ),
    "ar": (
        (
            "صباح الخير! هل وصلت قطع الغيار إلى المستودع؟",
            "نعم، وصلت أمس. ينقصنا حساس واحد فقط (رقم 17).",
            "ممتاز. سأخبر العميل أن التركيب يوم الخميس.",
            "شكرًا لك، سأجهز الأدوات اليوم.",
        ),
        ("متى يبدأ الاجتماع؟", "في الساعة العاشرة والنصف.", "حسنًا، أراكم هناك."),
    ),
    "he": (
        (
            "בוקר טוב! האם בדקתם את מד הלחץ החדש?",
            "כן, הבדיקה עברה בהצלחה. הדוח נמצא בתיקייה reports/2.",
            "מצוין. אפשר לשלוח אותו ללקוח?",
            "אפשר, רק צריך לתקן את התאריך בעמוד הראשון.",
        ),
        ("מי לוקח את המשמרת של יום שלישי?", "אני.", "תודה רבה!"),
    ),
}

CODE = """It fails here, with an empty frame:
```python
def parse_frame(raw: bytes) -> Reading:
    head, body = raw[:4], raw[4:]
    if sum(body) & 0xFF != head[3]:
        raise ValueError(f"bad checksum: {head!r}")
    return Reading(unit=head[0], litres=int.from_bytes(body, "big") / 1000)
```
`parse_frame(b"")` should say *what* is missing."""

TABLE = """The measurements of this morning:

| unit | place | litres per minute | drift |
|---|---|---:|---:|
| A-17 | hall 3 | 412.5 | 0.2 % |
| A-18 | hall 3 | 409.1 | 0.9 % |
| B-02 | test field | 1,204.0 | **3.4 %** |

B-02 goes back to the bench."""

MARKDOWN = """**Before you come to the site**
1. Call the control room.
2. Bring *your own* gloves and a lamp.
3. Read <https://intranet.varnholt.example/site/rules#access>.

> Always work in pairs below ground.

- [ ] valve closed
- [x] key returned
~~The old form~~ is gone."""

LOG = """```
14:02:11.402 WARN  gateway-7 link lost, trying again in 250 ms
14:02:11.655 WARN  gateway-7 link lost, trying again in 500 ms
14:02:12.161 INFO  gateway-7 link is back after 759 ms; 3 readings were late
```"""

LONG_WORD = (
    "The folder is called "
    + "Durchflussmengenmessgerätekalibrierungsbescheinigungsablage" * 4
    + ", and no, we cannot pronounce it."
)
LONG_LINK = "https://portal.varnholt.example/reports/view?" + "&".join(
    f"sensor{n}=B2-{n:04}&unit=litres" for n in range(1, 25)
)
MIXED = "Ask אורית or ليلى about the *Prüfstand* (検査台) in hall 3: they have the key. 👩🏽‍🔧🔑"
TAGS = (
    'The label says <b>"5 > 4 & 3 < 4"</b>, and it must be printed exactly so: <script>alert("no")</script> {{name}} %s'
)
LINES = "The way to the test field:\n\nnorth gate\n    past the old tank\n        second door\n\nRing twice."
RICH = (CODE, TABLE, MARKDOWN, LOG, LONG_WORD, f"The whole report is here: {LONG_LINK}", MIXED, TAGS, LINES)
# Close to the maximum length of a message.
LONGEST_TEXT = "\n\n".join(
    f"{number}. On day {number} of the trial the meter at the north gate counted {4000 + number * 37 % 911} litres, "
    f"and the one at the south gate {3990 + number * 53 % 877}. The difference stays below what the standard allows."
    for number in range(1, 85)
)
