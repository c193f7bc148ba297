//! Patches between two renderings of a page.

use ui::changes::Parts;

#[test]
fn a_patch_carries_only_new_rows() {
    let old = Parts::of("<table><tr>a<tr>b<tr>c<tr>d");
    let new = Parts::of("<table><tr>c<tr>d<tr>e<tr>a");
    assert_eq!(new.patch_from(&old), r#"[[0,1],[3,5],"<tr>e",[1,2]]"#);
    assert_eq!(Parts::of("x<tr>y").patch_from(&Parts::default()), r#"["x","<tr>y"]"#);
}
