//! `hansard import fetch`, against a server on the loopback interface.

use serde_json::{Value, json};

use super::fixtures::{ExportDir, failure, slack_message};
use crate::backup::run;
use crate::harness::{Receiver, hansard};

const TOKEN: &str = "xoxe-1234-secret";

#[test]
fn fetch_resumes_and_contacts_only_the_named_server() {
    let (server, other, export) = (Receiver::start(), Receiver::start(), ExportDir::slack());
    let (origin, files) = (format!("http://{}", server.address), export.beside("files"));
    let mut message = slack_message("UANN", 0, "Files");
    let file = |id: &str| {
        let link = format!("{origin}/{id}?t={TOKEN}");
        json!({"id": id, "name": format!("{id}.txt"), "size": 4, "url_private": link, "url_private_download": link})
    };
    message["files"] = json!(["FGOOD", "FGONE", "FMOVED", "FLARGE", "FPAGE", "FSHORT"].map(file));
    export.write_json("ops/2020-09-13.json", &json!([message]));
    let elsewhere = format!("http://{}/FMOVED?t={TOKEN}", other.address);
    server.respond_with(move |request| match request.head.split(['/', '?']).nth(1).unwrap() {
        "FGOOD" => (200, "good".to_owned()),
        "FMOVED" => (302, elsewhere.clone()),
        "FLARGE" => (200, "x".repeat(101)),
        "FPAGE" => (200, "<html>Blocked</html>".to_owned()),
        "FSHORT" => (200, "goo".to_owned()),
        _ => (404, String::new()),
    });
    let fetch = |more: &[&str]| {
        let mut command = hansard();
        command.args(["import", "fetch", &export.path(), "--files", &files, "--max-file-bytes", "100"]).args(more);
        command
    };

    assert_eq!(failure(&mut fetch(&[]), 1).matches("is not allowed").count(), 6);
    assert!(server.wait_until(|_| true).is_empty());

    let output = failure(&mut fetch(&["--file-host", &origin]), 1);
    for expected in [
        "Downloaded: 1 ",
        "Failed: 5.",
        "404",
        "a web page",
        "has 3 bytes",
        "is not allowed",
        "larger than --max-file-bytes",
    ] {
        assert!(output.contains(expected), "{expected}: {output}");
    }
    assert!(!output.contains(TOKEN), "{output}");
    assert!(other.wait_until(|_| true).is_empty());
    assert_eq!(std::fs::read_dir(&files).unwrap().count(), 1, "no partial file remains");

    // An earlier release kept such a page.
    std::fs::create_dir(format!("{files}/FPAGE")).unwrap();
    std::fs::write(format!("{files}/FPAGE/FPAGE.txt"), "<html>Blocked</html>").unwrap();
    server.respond(200, "late");
    assert!(run(&mut fetch(&["--file-host", &origin])).unwrap().contains("Downloaded: 5 "));
    let requests = server.wait_until(|_| true);
    assert!(requests.len() == 11 && requests.iter().all(|request| request.head.contains(TOKEN)), "{requests:?}");
    let checked = run(hansard().args(["import", "check", &export.path(), "--files", &files, "--output", "json"]));
    let checked: Value = serde_json::from_str(&checked.unwrap()).unwrap();
    assert_eq!([&checked["files"], &checked["fileBytes"]], [6, 24]);
}
