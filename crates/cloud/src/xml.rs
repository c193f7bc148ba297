//! Reads the texts in AWS's answers. It builds no tree and does not recurse, so no answer can exhaust the stack.

use xmlparser::{ElementEnd, Token, Tokenizer};

/// Calls `visit` with each text and the names of the elements around it, without the outermost. Returns the name of
/// that one, or nothing if the document is not whole.
pub(crate) fn read<'a>(document: &'a str, visit: &mut dyn FnMut(&[&str], String)) -> Option<&'a str> {
    let (mut path, mut root) = (Vec::new(), None);
    for token in Tokenizer::from(document) {
        match token.ok()? {
            Token::ElementStart { local, .. } => path.push(local.as_str()),
            Token::ElementEnd { end: ElementEnd::Close(..) | ElementEnd::Empty, .. } => root = path.pop(),
            Token::Text { text } => visit(path.get(1..)?, unescaped(text.as_str())?),
            Token::Cdata { text, .. } => visit(path.get(1..)?, text.as_str().to_owned()),
            _ => {}
        }
    }
    root.filter(|_| path.is_empty())
}

fn unescaped(text: &str) -> Option<String> {
    let mut parts = text.split('&');
    let mut plain = parts.next()?.to_owned();
    for part in parts {
        let (name, rest) = part.split_once(';')?;
        plain.push(match name {
            "amp" => '&',
            "lt" => '<',
            "gt" => '>',
            "quot" => '"',
            "apos" => '\'',
            _ => char::from_u32(match name.strip_prefix("#x") {
                Some(digits) => u32::from_str_radix(digits, 16).ok()?,
                None => name.strip_prefix('#')?.parse().ok()?,
            })?,
        });
        plain.push_str(rest);
    }
    Some(plain)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_come_with_their_paths_and_a_cut_document_is_refused() {
        let document = "<?xml version=\"1.0\"?>\n<a xmlns=\"n\"><e/><b><c>1&amp;&#50;&#x33;</c></b></a>\n";
        let mut seen = Vec::new();
        let root = read(document, &mut |path, text| seen.push(format!("{} {text}", path.join("/"))));
        assert_eq!((root, seen), (Some("a"), vec!["b/c 1&23".to_owned()]));
        for wrong in ["<a><b>1</b>", "<a>&what;</a>", "text", ""] {
            assert_eq!(read(wrong, &mut |_, _| {}), None, "{wrong}");
        }
    }
}
