//! Inline colors, for the texts that Nomad colors.

/// A text style. The codes match Nomad's, because some scripts compare colored output.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Color {
    /// The terminal's default style.
    Reset,
    /// Bold, in the color that is set.
    Bold,
    /// Removals.
    Red,
    /// Additions and success.
    Green,
    /// Replacements and warnings.
    Yellow,
    /// Migrations.
    Blue,
    /// In-place updates.
    Cyan,
    /// Edits.
    LightYellow,
}

/// Applies colors if they are enabled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Paint(bool);

impl Paint {
    pub fn new(wanted: bool) -> Paint {
        Paint(wanted)
    }

    /// The code that begins a color; empty without colors.
    pub fn begin(self, color: Color) -> &'static str {
        if !self.0 {
            return "";
        }
        match color {
            Color::Reset => "\u{1b}[0m",
            Color::Bold => "\u{1b}[1m",
            Color::Red => "\u{1b}[31m",
            Color::Green => "\u{1b}[32m",
            Color::Yellow => "\u{1b}[33m",
            Color::Blue => "\u{1b}[34m",
            Color::Cyan => "\u{1b}[36m",
            Color::LightYellow => "\u{1b}[93m",
        }
    }

    /// Every code that this painter makes.
    pub(super) fn codes(self) -> impl Iterator<Item = &'static str> {
        use Color::*;
        let all = [Reset, Bold, Red, Green, Yellow, Blue, Cyan, LightYellow];
        all.into_iter().filter(move |_| self.0).map(move |color| self.begin(color))
    }

    /// Colors the text and resets afterwards.
    pub fn part(self, color: Color, text: &str) -> String {
        format!("{}{text}{}", self.begin(color), self.begin(Color::Reset))
    }

    /// Makes the text bold and colored. Resets twice, as Nomad does.
    pub fn sentence(self, color: Color, text: &str) -> String {
        let (bold, reset) = (self.begin(Color::Bold), self.begin(Color::Reset));
        format!("{bold}{}{reset}", self.part(color, text))
    }
}
