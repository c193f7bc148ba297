//! The paths of variables.

use model::variable::{InvalidPath, check_path};

#[test]
fn paths_are_checked() {
    assert!(check_path("a/b-c_d~e").is_ok() && check_path("nomad/jobs").is_ok());
    assert!(check_path("nomad/jobs/x/y").is_ok() && check_path("nomads").is_ok());
    assert_eq!(check_path("nomad"), Err(InvalidPath::Reserved));
    assert_eq!(check_path("nomad/bad"), Err(InvalidPath::Reserved));
    assert_eq!(check_path("a b").unwrap_err().to_string(), "invalid path \"a b\"");
    assert!(check_path(&"p".repeat(129)).is_err() && check_path("a.b").is_err());
}
