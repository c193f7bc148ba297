//! Splits a line that is still being typed into words, with the shell's quotes and backslashes.

/// The words of a line, without their quotes.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Words {
    pub(super) finished: Vec<String>,
    /// The word under the cursor. It is empty after a space.
    pub(super) last: String,
    /// The last word has a quote that is not closed.
    pub(super) in_quotes: bool,
}

pub(super) fn split(line: &str) -> Words {
    let (mut finished, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut characters = line.chars();
    while let Some(character) = characters.next() {
        if quote.is_none() && character.is_whitespace() {
            finished.extend(word.take());
            continue;
        }
        let word = word.get_or_insert_default();
        match (quote, character) {
            (None, '"' | '\'') => quote = Some(character),
            (Some(open), _) if open == character => quote = None,
            (None | Some('"'), '\\') => word.extend(characters.next()),
            _ => word.push(character),
        }
    }
    Words { finished, last: word.unwrap_or_default(), in_quotes: quote.is_some() }
}

/// bash inserts an offer as it stands, and only in place of what was `typed` after a `:` or `=`, or from a `@` on.
pub(super) fn for_bash(offer: &str, typed: &str) -> String {
    let kept = typed.rfind([':', '=', '@']).map_or(0, |at| at + usize::from(!typed[at..].starts_with('@')));
    escaped(&offer[kept..])
}

/// Puts a backslash before each character that the shell would not take for text.
fn escaped(text: &str) -> String {
    let is_special = |character: char| " \t\"'\\$`&;|<>()[]{}*?!#".contains(character);
    text.chars()
        .flat_map(|character| is_special(character).then_some('\\').into_iter().chain([character]))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_and_backslashes_hold_a_word_together() {
        let words = split(r#"drover -var 'a=b c' "" my\ dir/"a f"#);
        assert_eq!(words.finished, ["drover", "-var", "a=b c", ""]);
        assert_eq!((words.last.as_str(), words.in_quotes), ("my dir/a f", true));
        assert_eq!(split(&escaped("it's $(a) \\b")).last, "it's $(a) \\b");
    }

    #[test]
    fn bash_gets_only_the_part_that_it_replaces() {
        let cases = [("team:api", "team:a"), ("env=a b", "env="), ("me@x", "me@"), ("team:api", "te")];
        assert_eq!(cases.map(|(offer, typed)| for_bash(offer, typed)), ["api", "a\\ b", "@x", "team:api"]);
    }
}
