//! Computes the contrast of the stylesheet's colours, as WCAG defines it.

const STYLE: &str = include_str!("../../../crates/ui/assets/style.css");

fn luminance(name: &str, theme: usize) -> f64 {
    let colours = STYLE.split_once(&format!("--{name}: light-dark(#")).unwrap().1;
    let channels = hex::decode(&colours.split('#').nth(theme).unwrap()[..6]).unwrap();
    let linear =
        |value: f64| if value <= 0.04045 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) };
    channels
        .iter()
        .zip([0.2126, 0.7152, 0.0722])
        .map(|(value, weight)| weight * linear(f64::from(*value) / 255.0))
        .sum()
}

#[test]
fn text_and_controls_stand_out_in_both_themes() {
    let texts = ["text", "quiet", "running", "complete", "pending", "unplaced", "failed", "lost"]
        .map(|name| (name, 4.5));
    for (name, least) in texts.into_iter().chain([("edge", 3.0)]) {
        for (ground, theme) in [("card", 0), ("card", 1), ("page", 0), ("page", 1)] {
            let ratio = (luminance(name, theme) + 0.05) / (luminance(ground, theme) + 0.05);
            assert!(ratio.max(1.0 / ratio) >= least, "{name} on {ground} in theme {theme}: {ratio}");
        }
    }
}
