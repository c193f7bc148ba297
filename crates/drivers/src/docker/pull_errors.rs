//! Appends advice to the engine's error for a failed image pull.

/// Substrings of engine errors and the advice for each. The first match wins.
const ADVICE: &[(&[&str], &str)] = &[
    (
        // With containerd's image store, only the status arrives, without the registry's sentence.
        &["toomanyrequests", "too many requests", "rate limit"],
        "the registry limits this machine's downloads; log in with `auth` in the task's config or in the agent's \
         plugin \"docker\", or give the engine a mirror of the registry",
    ),
    (
        &["docker login"],
        "the registry has no such image or wants a password; is the name right, and is there an `auth` for it?",
    ),
    (
        &["no matching manifest", "no match for platform", "no image found in"],
        "the image is not built for this node's CPU architecture; give the task a constraint on ${attr.cpu.arch}",
    ),
    (&["no space left"], "the disk of the Docker engine is full; `docker system df` shows what takes it"),
    (
        &["no basic auth", "unauthorized", "authentication required", "access denied", "denied:"],
        "the registry wants a name and a password: `auth` in the task's config, or in the agent's plugin \"docker\"",
    ),
    (
        &["manifest unknown", "not found", "does not exist"],
        "the registry has no such image; are its name and its tag right?",
    ),
    (
        &[
            "connection refused",
            "no such host",
            "i/o timeout",
            "no route to host",
            "unreachable",
            "timeout",
            "deadline",
        ],
        "the registry does not answer this machine; does it run, and is its address right?",
    ),
    (
        &["http response to https client"],
        "the registry does not use TLS; add it to the engine's `insecure-registries`",
    ),
    (
        &[
            "unmarshalling",
            "invalid character",
            "unexpected http status",
            "verification failed",
            "unexpected eof",
        ],
        "what answers there is no working registry, or something between changes its answers",
    ),
    (&["took longer than"], "`image_pull_timeout` in the task's config gives it more time"),
    (&["no progress for"], "the registry has stopped sending; is it overloaded?"),
];

/// Returns the error with any matching advice appended.
pub(super) fn advised(why: &str) -> String {
    let lower = why.to_lowercase();
    let found = ADVICE.iter().find(|(parts, _)| parts.iter().any(|part| lower.contains(part)));
    found.map_or_else(|| why.to_owned(), |(_, advice)| format!("{why} ({advice})"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_matching_advice_is_appended() {
        let told = advised(
            "Get \"http://127.0.0.1:5000/v2/\": dial tcp 127.0.0.1:5000: connect: connection refused",
        );
        assert!(told.ends_with("is its address right?)"), "{told}");
        assert!(advised("the download took longer than 1 s").contains("image_pull_timeout"));
        assert!(advised("no match for platform in manifest: not found").contains("CPU architecture"));
        assert_eq!(advised("something else"), "something else");
    }

    #[test]
    fn a_rate_limit_is_known_in_the_words_of_each_image_store() {
        for why in [
            "toomanyrequests: You have reached your pull rate limit",
            "unexpected status from HEAD request to https://registry.test/v2/a/manifests/1: 429 Too Many Requests",
            "received unexpected HTTP status: 429 Too Many Requests",
        ] {
            assert!(advised(why).ends_with("a mirror of the registry)"), "{why}");
        }
    }
}
