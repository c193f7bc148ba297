//! The screen of the terminal.

use ui::terminal::{ROWS_MAX, Screen};

#[test]
fn output_becomes_escaped_rows_even_if_a_character_is_split() {
    let mut screen = Screen::default();
    "\x1b[31m<é>\x1b[0m\r\n".bytes().for_each(|byte| screen.write(&[byte]));
    assert!(screen.patch().contains(r#"<span class=\"fg1\">&lt;é&gt;</span>"#));
    screen.write(b"next\x1b[?1h");
    let patch = screen.patch();
    assert!(patch.contains("next") && !patch.contains('é'), "{patch}");
    assert_eq!(screen.keys("\x1b[A"), "\x1bOA");
    assert_eq!(screen.resize(0, usize::MAX), (10, ROWS_MAX));
}
