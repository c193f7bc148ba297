//! Syntax errors must match Nomad's in wording, position and count. Corpus files have one error each; these tests also
//! cover combinations.

/// Checks inputs against the expected error after `input.hcl:`.
fn check(table: &[(&str, &str)]) {
    let options =
        jobspec::Options { given: Vec::new(), undeclared_is_error: false, files: None, mint: &|| [7; 16] };
    for (text, want) in table {
        let error = jobspec::parse("input.hcl", text, &options).unwrap_err().to_string();
        assert_eq!(error, format!("input.hcl:{want}"), "{text:?}");
    }
}

#[test]
fn invalid_tokens() {
    check(&[
        (
            "a = 'x' + 'y' + 'z'\n",
            "1,5-6: Invalid character; Single quotes are not valid. Use double quotes (\") to enclose strings., and 2 other diagnostic(s)",
        ),
        (
            "a = 1 & 2 & 3 | 4 ^ 5\n",
            "1,7-8: Unsupported operator; Bitwise operators are not supported. Did you mean boolean AND (\"&&\")?, and 4 other diagnostic(s)",
        ),
        (
            "a = 1; b = 2; c = 3\n",
            "1,6-7: Invalid character; The \";\" character is not valid. Use newlines to separate arguments and blocks, and commas to separate items in collection values., and 1 other diagnostic(s)",
        ),
        (
            "a = b ~}\n",
            "1,7-9: Missing newline after argument; An argument definition must end with a newline.",
        ),
        (
            "a = 1.2.3\n",
            "1,5-10: Invalid number literal; Failed to recognize the value of this number literal.",
        ),
        (
            "a = <<E\nx\ry\nE\n",
            "2,2-4,1: Invalid character; This character is not used within the language., and 1 other diagnostic(s)",
        ),
    ]);
}

#[test]
fn names_without_a_value_or_a_body() {
    check(&[
        (
            "a\n",
            "1,1-2: Argument or block definition required; An argument or block definition is required here. To set an argument, use the equals sign \"=\" to introduce the argument value.",
        ),
        (
            "a.b = 1\n",
            "1,1-2: Argument or block definition required; An argument or block definition is required here. To set an argument, use the equals sign \"=\" to introduce the argument value.",
        ),
        (
            "a { b }\n",
            "1,5-6: Argument or block definition required; An argument or block definition is required here. To set an argument, use the equals sign \"=\" to introduce the argument value.",
        ),
        (
            "a \"x\" 5 {\n}\n",
            "1,7-8: Invalid block definition; Either a quoted string block label or an opening brace (\"{\") is expected here.",
        ),
        (
            "a b = 1\n",
            "1,5-6: Invalid block definition; The equals sign \"=\" indicates an argument definition, and must not be used when defining a block.",
        ),
        (
            "a \"b\"\nc d\n",
            "1,6-2,1: Invalid block definition; A block definition must have block content delimited by \"{\" and \"}\", starting on the same line as the block header., and 1 other diagnostic(s)",
        ),
    ]);
}

#[test]
fn labels_that_are_no_plain_text() {
    check(&[
        (
            "a \"x${b}\n\" {\n}\n",
            "1,9-2,1: Invalid multi-line string; Quoted strings may not be split over multiple lines. To produce a multi-line string, either use the \\n escape to represent a newline character or use the \"heredoc\" multi-line template syntax., and 2 other diagnostic(s)",
        ),
        (
            "a \"x\" \"y\n\" {\n",
            "1,9-2,1: Invalid multi-line string; Quoted strings may not be split over multiple lines. To produce a multi-line string, either use the \\n escape to represent a newline character or use the \"heredoc\" multi-line template syntax., and 1 other diagnostic(s)",
        ),
        (
            "a \"b",
            "1,5-5: Unterminated string literal; Unable to find the closing quote mark before the end of the file., and 1 other diagnostic(s)",
        ),
    ]);
}

#[test]
fn blocks_on_one_line() {
    check(&[
        (
            "a { b = 1, c = 2 }\n",
            "1,10-11: Invalid single-argument block definition; Single-line block syntax can include only one argument definition. To define multiple arguments, use the multi-line block syntax with one argument definition per line.",
        ),
        (
            "a { b = 1 c = 2 }\n",
            "1,11-12: Invalid single-argument block definition; A single-line block definition must end with a closing brace immediately after its single argument definition.",
        ),
        (
            "a { b = \"\\z\"\n}\n",
            "1,13-2,1: Invalid single-argument block definition; An argument definition on the same line as its containing block creates a single-line block definition, which must also be closed on the same line. Place the block's closing brace immediately after the argument definition., and 1 other diagnostic(s)",
        ),
        (
            "a { b = 1",
            "1,3-4: Unclosed configuration block; There is no closing brace for this block before the end of the file. This may be caused by incorrect brace nesting elsewhere in this file.",
        ),
        (
            "a { b c }\n",
            "1,5-8: Argument definition required; A single-line block definition can contain only a single argument. If you meant to define argument \"b\", use an equals sign to assign it a value. To define a nested block, place it on a line of its own within its parent block.",
        ),
    ]);
}

#[test]
fn invalid_traversals() {
    check(&[
        (
            "a = .b.\n",
            "1,5-6: Invalid expression; Expected the start of an expression, but found an invalid expression token., and 1 other diagnostic(s)",
        ),
        (
            "a = b..\n",
            "1,7-8: Invalid attribute name; An attribute name is required after a dot., and 1 other diagnostic(s)",
        ),
        (
            "a = b.0.1\n",
            "1,7-10: Invalid legacy index syntax; When using the legacy index syntax, chaining two indexes together is not permitted. Use the proper index syntax instead, like [0][1].",
        ),
        (
            "a = b.*.0.1\n",
            "1,7-8: Invalid legacy index syntax; When using the legacy index syntax, chaining two indexes together is not permitted. Use the proper index syntax with a full splat expression [*] instead, like [0][1].",
        ),
        (
            "a = b.*.c.*.d.\n",
            "1,11-12: Nested splat expression not allowed; A splat expression (*) cannot be used inside another attribute-only splat expression.",
        ),
        (
            "a = b[1 2].c.\n",
            "1,10-11: Missing close bracket on index; The index operator must end with a closing bracket (\"]\")., and 1 other diagnostic(s)",
        ),
        (
            "a = b[*1]\n",
            "1,9-10: Missing close bracket on splat index; The star for a full splat operator must be immediately followed by a closing bracket (\"]\").",
        ),
    ]);
}

#[test]
fn invalid_bracket_contents() {
    check(&[
        (
            "a = [1 (2].\n",
            "1,8-9: Missing item separator; Expected a comma to mark the beginning of the next item., and 1 other diagnostic(s)",
        ),
        (
            "a = (1 2)\n",
            "1,8-9: Unbalanced parentheses; Expected a closing parenthesis to terminate the expression.",
        ),
        (
            "a = (\"\\z\" 2)\n",
            "1,7-9: Invalid escape sequence; The symbol \"z\" is not a valid escape sequence selector.",
        ),
        (
            "a = f(1 2).\n",
            "1,9-10: Missing argument separator; A comma is required to separate each function argument from the next., and 1 other diagnostic(s)",
        ),
        (
            "a = { b c = 1 }\n",
            "1,9-10: Missing key/value separator; Expected an equals sign (\"=\") to mark the beginning of the attribute value. If you intended to given an attribute name containing periods or spaces, write the name in quotes to create a string literal.",
        ),
        (
            "a = { b 1 }\n",
            "1,9-10: Missing key/value separator; Expected an equals sign (\"=\") to mark the beginning of the attribute value.",
        ),
        (
            "a = { for x in y : x z }\n",
            "1,22-23: Invalid 'for' expression; Extra characters after the end of the 'for' expression., and 1 other diagnostic(s)",
        ),
        (
            "a = b ? 1 2\n",
            "1,11-12: Missing false expression in conditional; The conditional operator (...?...:...) requires a false expression, delimited by a colon., and 1 other diagnostic(s)",
        ),
    ]);
}

#[test]
fn directives_that_do_not_match() {
    check(&[
        (
            "a = \"%{ if b c }\"\n",
            "1,14-15: Extra characters in if marker; Expected a closing brace to end the sequence, but found extra characters., and 1 other diagnostic(s)",
        ),
        (
            "a = \"%{ endif }%{ else }\"\n",
            "1,6-16: Unexpected endif directive; The control directives within this template are unbalanced., and 1 other diagnostic(s)",
        ),
        (
            "a = \"%{ nope }%{ endif }\"\n",
            "1,9-13: Invalid template control keyword; \"nope\" is not a valid template control keyword., and 1 other diagnostic(s)",
        ),
        (
            "a = \"%{ if b }%{ for x in y }\"\n",
            "1,30-31: Unexpected end of template; The for directive at input.hcl:1,15-30 is missing its corresponding endfor directive., and 1 other diagnostic(s)",
        ),
    ]);
}

#[test]
fn unterminated_strings() {
    check(&[
        (
            "a = \"x\n\n",
            "1,7-3,1: Invalid multi-line string; Quoted strings may not be split over multiple lines. To produce a multi-line string, either use the \\n escape to represent a newline character or use the \"heredoc\" multi-line template syntax., and 1 other diagnostic(s)",
        ),
        (
            "a = \"x\n}\nb = 1\n",
            "1,7-2,1: Invalid multi-line string; Quoted strings may not be split over multiple lines. To produce a multi-line string, either use the \\n escape to represent a newline character or use the \"heredoc\" multi-line template syntax., and 3 other diagnostic(s)",
        ),
        (
            "a = \"x${b\"\n",
            "1,11-2,1: Invalid multi-line string; Quoted strings may not be split over multiple lines. To produce a multi-line string, either use the \\n escape to represent a newline character or use the \"heredoc\" multi-line template syntax., and 1 other diagnostic(s)",
        ),
        (
            "a = \"x\\\n\"\n",
            "1,7-8: Invalid character; This character is not used within the language., and 2 other diagnostic(s)",
        ),
        ("a = <<E\nx\nE", "3,2-2: Unterminated template string; No closing marker was found for the string."),
        (
            "a = \"100%",
            "1,9-10: Invalid character; This character is not used within the language., and 1 other diagnostic(s)",
        ),
    ]);
}

#[test]
fn errors_after_the_first() {
    check(&[
        (
            "a = ]\nb = ] + c.\nd\n",
            "1,5-6: Invalid expression; Expected the start of an expression, but found an invalid expression token., and 1 other diagnostic(s)",
        ),
        (
            "a = ]\nb = [1 2]\nc = (1 2)\n",
            "1,5-6: Invalid expression; Expected the start of an expression, but found an invalid expression token., and 1 other diagnostic(s)",
        ),
        (
            "a = 1 {(\n}\nb\n",
            "1,7-8: Missing newline after argument; An argument definition must end with a newline., and 1 other diagnostic(s)",
        ),
    ]);
}

#[test]
fn files_in_json() {
    check(&[
        (
            "{\"a\": 1 \"b\": 2}",
            "1,16-16: Missing attribute seperator comma; A comma must appear between each property definition in an object., and 1 other diagnostic(s)",
        ),
        (
            "{\"a\" = 1}",
            "1,6-7: Missing property value colon; JSON uses a colon as its name/value delimiter, not an equals sign., and 1 other diagnostic(s)",
        ),
        (
            "{\"a\": 1,}",
            "1,8-9: Trailing comma in object; JSON does not permit a trailing comma after the final property in an object., and 1 other diagnostic(s)",
        ),
        (
            "{a: 1}",
            "1,2-3: Invalid JSON keyword; \"a\" is not a valid JSON keyword., and 2 other diagnostic(s)",
        ),
        (
            "{\"a\": [1}",
            "1,10-10: Mismatched brackets; A JSON array must be closed with a bracket, not a brace., and 2 other diagnostic(s)",
        ),
        (
            "{\"a\": [1, 2",
            "1,7-8: Unclosed object; No closing bracket was found for this JSON array., and 2 other diagnostic(s)",
        ),
        (
            "{\"a\": tru, \"b\": ]}",
            "1,7-10: Invalid JSON keyword; \"tru\" is not a valid JSON keyword. Did you mean \"true\"?, and 3 other diagnostic(s)",
        ),
        (
            "{\"a\": \"\\x\"}",
            "1,10-11: Invalid JSON string; There is a syntax error in the given JSON string.",
        ),
        (
            "{\"a\": 1} b",
            "1,10-11: Extraneous data after value; Extra characters appear after the JSON value.",
        ),
        (
            "{\"a\":\t@}",
            "1,8-9: Invalid start of value; A JSON value must start with a brace, a bracket, a number, a string, or a keyword., and 2 other diagnostic(s)",
        ),
    ]);
}

#[test]
fn templates_in_json() {
    check(&[
        (
            "{\"job\": {\"a\": {\"name\": \"${'x'}\"}}}",
            "1,27-28: Invalid character; Single quotes are not valid. Use double quotes (\") to enclose strings.\ninput.hcl:1,27-28: Invalid expression; Expected the start of an expression, but found an invalid expression token.",
        ),
        (
            "{\"job\": {\"a\": {\"name\": \"%{ endif }\"}}}",
            "1,25-35: Unexpected endif directive; The control directives within this template are unbalanced.",
        ),
    ]);
}
