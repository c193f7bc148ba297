//! Each case of `cases.txt` gets exactly its mistakes, at their lines.

use jobspec::{Options, Places};

const CASES: &str = include_str!("cases.txt");

/// Each with the number of its line, and with `!` in front if it is fatal.
fn found(text: &str) -> Vec<(Option<usize>, String)> {
    let options = Options { given: Vec::new(), undeclared_is_error: true, files: None, mint: &|| [0; 16] };
    let asked: api::job::Job =
        api::json::from_value(&jobspec::parse("case", text, &options).expect(text)).expect(text);
    let (dropped, places, job) =
        (asked.dropped_keys(), Places::of(text).expect(text), asked.into_model().expect(text));
    let all = mistakes::review(&job).mistakes.into_iter().chain(dropped);
    let all = all
        .map(|one| (places.line(&one.place), format!("{}{}", if one.is_fatal { "!" } else { "" }, one.text)));
    let mut all =
        Vec::from_iter(all.chain(places.dropped_keys().into_iter().map(|(line, text)| (Some(line), text))));
    all.sort();
    all
}

#[test]
fn each_mistake_is_named_at_its_line() {
    for case in CASES.split("\n\n").skip(1) {
        let marked = format!("job \"j\" {{\ngroup \"g\" {{\n{case}\n}}\n}}");
        let parts = marked.lines().map(|line| line.split_once(" <- ").unwrap_or((line, "")));
        let text = Vec::from_iter(parts.clone().map(|(line, _)| line)).join("\n");
        let wanted =
            Vec::from_iter(parts.map(|(_, words)| words).zip(1..).filter(|(words, _)| !words.is_empty()));
        let found = found(&text);
        let fits = wanted.iter().zip(&found).all(|((words, line), (at, said))| {
            *at == Some(*line)
                && said.starts_with('!') == words.starts_with('!')
                && said.contains(words.trim_start_matches('!'))
        });
        assert!(fits && found.len() == wanted.len(), "{marked}\n{found:#?}");
    }
}

#[test]
fn many_warnings_hide_no_fatal_mistake() {
    let volumes = Vec::from_iter((0..100).map(|number| format!("v{number}:/v")));
    let found = found(&format!(
        "job \"j\" {{\ntask \"a\" {{\ndriver = \"docker\"\nconfig {{\nimage = \"a\"\nvolumes = {volumes:?}\n}}\n}}\ntask \"b\" {{ driver = \"exec\" }}\n}}"
    ));
    assert_eq!((found.len(), found[20].0, &found[20].1[..1]), (21, Some(9), "!"), "{found:#?}");
}
