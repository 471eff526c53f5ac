use super::*;
use crate::users::plan::Plan;

const SMALL: &str = "count = 100\nduration = \"10s\"\n[[rooms]]\n";

fn refusal(text: &str) -> String {
    let source = Source { name: "mine".into(), text: text.into(), ..Source::default() };
    format!("{:#}", source.read().unwrap_err())
}

#[test]
fn built_in_scenarios_can_be_planned_at_small_sizes() {
    for (name, _) in BUILT_IN {
        let source = Source::find(name).unwrap();
        source.read().unwrap();
        for count in [1, 300] {
            let scenario = Source { count: Some(count), duration_us: Some(SECOND), ..source.clone() }.read().unwrap();
            assert_eq!((scenario.count, scenario.sockets()), (count, count / 10));
            assert!(Plan::new(scenario, 1).rooms.count() > 0, "{name}");
        }
    }
}

#[test]
fn documented_example_scenario_is_valid() {
    let page = include_str!("../../../../docs/load-test/scenarios.md");
    let text = page.split("```toml\n").nth(1).and_then(|rest| rest.split("```").next()).unwrap();
    Source { text: text.into(), ..Source::default() }.read().unwrap();
}

#[test]
fn one_table_can_hold_all_rooms_of_a_user() {
    let scenario = Source { text: format!("{SMALL}per_person = 1000"), ..Source::default() }.read().unwrap();
    assert_eq!(Plan::new(scenario, 1).rooms.of(0).count(), 1_000);
}

#[test]
fn invalid_scenario_error_explains_the_problem() {
    for (addition, expected) in [
        ("larges = 5", "unknown field `larges`, expected one of"),
        ("larges = 5", "line 4"),
        ("largest = 3", "rooms room: smallest (5) is above largest (3)"),
        ("per_person = 1001", "per_person adds up to more than 1000"),
        ("per_person = 4294967295\n[[rooms]]\nname = \"other\"", "per_person adds up to more than 1000"),
        ("direct = true\nall_hands = true", "set only one of direct and all_hands"),
        ("direct = true\n[[offices]]\nzone = \"guests\"", "direct = true requires zone = \"staff\""),
        ("share = 25", "write 25% as 0.25"),
        ("speak_every = \"0%\"", "speak_every must be at least 1ms"),
        ("[[habits]]\nthink = \"soon\"", "such as 250ms"),
        ("[[habits]]\nthink = 30", "a duration must be a quoted string, such as \"90s\""),
        ("[day]\nbegins = 09:00:00", "a time of day must be a quoted string"),
        ("[[habits]]\nactions = { probe = 1 }", "a probe needs [[rooms]] with private = true"),
        ("[[habits]]\nshare = nan", "is not between 0"),
        ("[[storms]]\nat = \"11s\"\nshare = 1", "11s is after the end of the run"),
        ("[[storms]]\nat = \"1s\"\nshare = 1\noffice = \"rome\"", "unknown office rome"),
        ("[[hooks]]\nat = \"50%\"", "exactly one of run, kill and restart"),
        ("[day]\nbegins = \"25:00\"", "invalid time of day"),
    ] {
        let refusal = refusal(&format!("{SMALL}{addition}"));
        assert!(refusal.contains(expected), "{refusal}");
    }
    assert!(Source::find("office").unwrap_err().to_string().contains("built-in scenarios: office-day, "));
    assert!(Source::find("absent.toml").unwrap_err().to_string().contains("cannot read the scenario absent.toml"));
}

#[test]
fn built_in_scenarios_have_latency_thresholds() {
    for (name, _) in BUILT_IN {
        let thresholds = Source::find(name).unwrap().read().unwrap().thresholds;
        for metric in ["send.p99 <", "delivery.p99 <"] {
            assert!(thresholds.iter().any(|threshold| threshold.to_string().starts_with(metric)), "{name}: {metric}");
        }
    }
}

#[test]
fn scenario_file_is_read_in_any_common_encoding() {
    let (text, file) = (Source::find("office-day").unwrap().text, tempfile::NamedTempFile::new().unwrap());
    let marked = format!("\u{feff}{text}");
    let utf16 = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
    let find = |bytes: Vec<u8>| {
        std::fs::write(&file, bytes).unwrap();
        Source::find(file.path().to_str().unwrap())
    };
    for bytes in
        [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes), marked.clone().into(), text.replace('\n', "\r").into()]
    {
        assert_eq!(find(bytes).unwrap().text, text);
    }
    assert!(find(utf16(u16::to_le_bytes).repeat(1_000)).unwrap_err().to_string().contains("exceeds the limit"));
}
