//! The token at which a page of a list begins.

use api::query::ReadOptions;
use server::http::page::Token;

#[test]
fn a_page_begins_at_its_token_in_both_directions() {
    let names = ["a", "a\n", "a%41", "a-b", "a.b", "字"];
    let all: Vec<_> = names
        .iter()
        .flat_map(|namespace| names.map(|name| Token::in_namespace(namespace, name).at(7)))
        .collect();
    let skipped = |next_token: String, reverse| {
        let options = ReadOptions { next_token, reverse, ..ReadOptions::default() };
        all.iter().filter(|token| token.is_before_page(&options)).count()
    };
    for (at, token) in all.iter().enumerate() {
        assert_eq!(
            [false, true].map(|reverse| skipped(token.to_string(), reverse)),
            [at, all.len() - 1 - at]
        );
    }
    assert_eq!(["6", "7", "8", "x"].map(|index| skipped(index.to_owned(), true)), [all.len(), 0, 0, 0]);
}
