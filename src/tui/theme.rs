//! Colours by role.

use std::path::{Path, PathBuf};

use ratatui::style::{Color, Modifier, Style};
use serde::Deserialize;

use crate::insight::capacity::Level;

/// Colours of all roles.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[allow(missing_docs)] // each field is named after its role
pub struct Theme {
    pub name: String,
    #[serde(deserialize_with = "color")]
    pub text: Color,
    #[serde(deserialize_with = "color")]
    pub dim: Color,
    #[serde(deserialize_with = "color")]
    pub accent: Color,
    #[serde(deserialize_with = "color")]
    pub broken: Color,
    #[serde(deserialize_with = "color")]
    pub warning: Color,
    #[serde(deserialize_with = "color")]
    pub good: Color,
    #[serde(deserialize_with = "color")]
    pub border: Color,
    #[serde(deserialize_with = "color")]
    pub focus: Color,
    #[serde(deserialize_with = "color")]
    pub selection: Color,
    #[serde(deserialize_with = "color")]
    pub bar: Color,
    #[serde(deserialize_with = "color")]
    pub bar_used: Color,
    #[serde(deserialize_with = "color")]
    pub added: Color,
    #[serde(deserialize_with = "color")]
    pub removed: Color,
    #[serde(deserialize_with = "color")]
    pub armed: Color,
    /// Whether to use no colours, only bold, dim and reverse.
    #[serde(skip)]
    pub plain: bool,
}

fn color<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Color, D::Error> {
    let text = String::deserialize(from)?;
    text.parse().map_err(|_| serde::de::Error::custom(format!("invalid colour `{text}`: expected #rrggbb, a name such as light-red, or a number up to 255")))
}

/// Number of colours that a gauge or a chart has below its threshold.
const SHADES: f64 = 12.0;

const BUNDLED: [(&str, &str); 5] = [
    ("dark", include_str!("../../themes/dark.toml")),
    ("light", include_str!("../../themes/light.toml")),
    ("either", include_str!("../../themes/either.toml")),
    (
        "high-contrast",
        include_str!("../../themes/high-contrast.toml"),
    ),
    (
        "colour-blind",
        include_str!("../../themes/colour-blind.toml"),
    ),
];

/// An error while loading a theme.
#[derive(Debug, thiserror::Error)]
pub enum ThemeError {
    /// No theme has this name.
    #[error(
        "unknown theme `{0}`: expected auto, dark, light, either, high-contrast, colour-blind, or a file NAME.toml in {1}"
    )]
    Unknown(String, String),
    /// The theme file is unreadable or invalid.
    #[error("{0}: {1}")]
    File(String, String),
}

/// Returns the user's file for a theme. One with the same letter case is preferred.
fn own_file(name: &str, folder: &Path) -> Option<PathBuf> {
    if name.contains(['/', '.']) {
        return None;
    }
    let file = format!("{name}.toml");
    let exact = Some(folder.join(&file)).filter(|path| path.exists());
    exact.or_else(|| {
        let entries = std::fs::read_dir(folder).ok()?.flatten();
        let named = entries.filter(|entry| entry.file_name().eq_ignore_ascii_case(&file));
        named.map(|entry| entry.path()).min()
    })
}

impl Theme {
    /// Loads a theme by name, from the user's folder or the bundled themes. `auto` picks one that
    /// suits the background. Letter case is ignored.
    ///
    /// # Errors
    /// Fails if no theme has this name or its file is invalid.
    pub fn named(name: &str, folder: &Path, background: Background) -> Result<Self, ThemeError> {
        let name = match (name.to_lowercase().as_str(), background) {
            ("auto", Background::Light) => "light",
            ("auto", Background::Dark) => "dark",
            ("auto", Background::Unknown) => "either",
            _ => name,
        };
        let fail = |err: &dyn std::fmt::Display| {
            ThemeError::File(
                format!("{name}.toml"),
                err.to_string().trim_end().to_owned(),
            )
        };
        if let Some(path) = own_file(name, folder) {
            let text = crate::text_file::read(&path).map_err(|err| fail(&err))?;
            return toml::from_str(&text).map_err(|err| fail(&err));
        }
        let (_, text) = BUNDLED
            .iter()
            .find(|(bundled, _)| bundled.eq_ignore_ascii_case(name))
            .ok_or_else(|| ThemeError::Unknown(name.into(), folder.display().to_string()))?;
        toml::from_str(text).map_err(|err| fail(&err))
    }

    /// Returns the theme without colours, for `NO_COLOR`.
    #[must_use]
    pub fn without_colours(mut self) -> Self {
        self.plain = true;
        self
    }

    fn fg(&self, color: Color) -> Style {
        if self.plain {
            Style::default()
        } else {
            Style::default().fg(color)
        }
    }

    /// Style of normal text.
    pub fn text(&self) -> Style {
        self.fg(self.text)
    }

    /// Style of healthy or secondary items.
    pub fn dim(&self) -> Style {
        if self.plain {
            Style::default().add_modifier(Modifier::DIM)
        } else {
            self.fg(self.dim)
        }
    }

    /// The accent style.
    pub fn accent(&self) -> Style {
        self.fg(self.accent).add_modifier(Modifier::BOLD)
    }

    /// Style of critical problems.
    pub fn broken(&self) -> Style {
        self.fg(self.broken).add_modifier(Modifier::BOLD)
    }

    /// Style of warnings.
    pub fn warning(&self) -> Style {
        self.fg(self.warning)
    }

    /// Style of the key phrase in a quote. It is visible without colour too.
    pub fn telling(&self) -> Style {
        self.warning()
            .add_modifier(Modifier::BOLD | Modifier::UNDERLINED)
    }

    /// Style of the symbol for a healthy object.
    pub fn good(&self) -> Style {
        self.fg(self.good)
    }

    /// Style of a border, with or without the focus.
    pub fn border(&self, focus: bool) -> Style {
        if focus {
            self.fg(self.focus).add_modifier(Modifier::BOLD)
        } else {
            self.fg(self.border)
        }
    }

    /// Style of the selected row.
    pub fn selected(&self) -> Style {
        if self.plain {
            return Style::default().add_modifier(Modifier::REVERSED);
        }
        let style = Style::default()
            .bg(self.selection)
            .add_modifier(Modifier::BOLD);
        // the terminal's own text colour may be unreadable on the selection background
        if matches!(self.text, Color::Rgb(..)) {
            style
        } else {
            style.fg(Color::White)
        }
    }

    /// Style of a share in a gauge or a chart. It fades from `bar` to `good`, and is a warning from
    /// the threshold on.
    pub(super) fn load(&self, share: f64, threshold: f64) -> Style {
        if share >= threshold {
            return self.warning().add_modifier(Modifier::BOLD);
        }
        let (Color::Rgb(red, green, blue), Color::Rgb(to_red, to_green, to_blue)) =
            (self.bar, self.good)
        else {
            return self.fg(self.bar);
        };
        let part = (share / threshold * SHADES).floor() / (SHADES - 1.0);
        let mix = |from: u8, to: u8| (f64::from(from) * (1.0 - part) + f64::from(to) * part) as u8;
        self.fg(Color::Rgb(
            mix(red, to_red),
            mix(green, to_green),
            mix(blue, to_blue),
        ))
    }

    /// Style of the part of a bar that is requested but not used.
    pub fn bar_used(&self) -> Style {
        self.fg(self.bar_used)
    }

    /// Style of an added line.
    pub fn added(&self) -> Style {
        self.fg(self.added)
    }

    /// Style of a removed line.
    pub fn removed(&self) -> Style {
        self.fg(self.removed)
    }

    /// Style of an armed control.
    pub fn armed(&self) -> Style {
        if self.plain {
            Style::default().add_modifier(Modifier::REVERSED | Modifier::BOLD)
        } else {
            Style::default()
                .fg(Color::White)
                .bg(self.armed)
                .add_modifier(Modifier::BOLD)
        }
    }

    /// Returns the style of a label on a colour that the user chose.
    pub(super) fn badge(&self, colour: Color) -> Style {
        let bold = Style::default().add_modifier(Modifier::BOLD);
        if self.plain || colour == Color::Reset {
            return bold.add_modifier(Modifier::REVERSED);
        }
        // unlike the named black and white, these do not change with bold or the terminal's palette
        let black = Color::Indexed(16);
        let white = Color::Indexed(231);
        bold.bg(colour)
            .fg(if is_dark(colour) { white } else { black })
    }

    /// Returns the style of a level.
    pub fn level(&self, level: Level) -> Style {
        match level {
            Level::Off | Level::Ok => self.dim(),
            Level::Warning => self.warning(),
            Level::Critical => self.broken(),
        }
    }

    /// Returns the style for the name of an object with a problem. The colour is left to its
    /// symbol.
    pub fn title(&self, level: Level) -> Style {
        match level {
            Level::Critical => self.text().add_modifier(Modifier::BOLD),
            _ => self.text(),
        }
    }

    /// Returns the style for the name of an object on the overview, where healthy ones recede.
    pub(super) fn name(&self, level: Level) -> Style {
        match level {
            Level::Off | Level::Ok => self.dim(),
            Level::Warning | Level::Critical => self.text(),
        }
    }

    /// Returns the symbol of a level and its style.
    pub fn symbol(&self, level: Level) -> (&'static str, Style) {
        match level {
            Level::Off => ("○", self.dim()),
            Level::Ok => ("●", self.good()),
            Level::Warning => ("▲", self.warning()),
            Level::Critical => ("✖", self.broken()),
        }
    }
}

/// Whether white is easier to read on a colour than black, in the usual palette.
fn is_dark(colour: Color) -> bool {
    match colour {
        Color::Rgb(red, green, blue) => {
            3 * u32::from(red) + 6 * u32::from(green) + u32::from(blue) < 1280
        }
        Color::Indexed(named @ 0..16) => matches!(named, 0 | 1 | 4 | 5 | 8),
        Color::Indexed(cube @ 16..232) => {
            let part = |step: u8| [0, 95, 135, 175, 215, 255][usize::from((cube - 16) / step % 6)];
            is_dark(Color::Rgb(part(36), part(6), part(1)))
        }
        Color::Indexed(grey) => grey < 244,
        Color::Black | Color::Red | Color::Blue | Color::Magenta | Color::DarkGray => true,
        _ => false,
    }
}

/// The background of a terminal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Background {
    /// A light background.
    Light,
    /// A dark background.
    Dark,
    /// The terminal did not report its background.
    Unknown,
}

impl Background {
    /// Parses the background from a `COLORFGBG` value such as `15;0`.
    pub fn from_colorfgbg(colorfgbg: Option<&str>) -> Self {
        let background = colorfgbg.and_then(|value| value.rsplit(';').next()?.parse::<u8>().ok());
        match background {
            Some(7 | 9..=15) => Self::Light,
            Some(_) => Self::Dark,
            None => Self::Unknown,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bundled_themes_are_valid() {
        for (name, _) in BUNDLED {
            assert_eq!(
                Theme::named(name, Path::new("/nowhere"), Background::Dark)
                    .unwrap()
                    .name,
                name
            );
        }
        for (background, name) in [
            (Background::Light, "light"),
            (Background::Dark, "dark"),
            (Background::Unknown, "either"),
        ] {
            let theme = Theme::named("auto", Path::new("/nowhere"), background);
            assert_eq!(theme.unwrap().name, name);
        }
        assert!(Theme::named("neon", Path::new("/nowhere"), Background::Dark).is_err());
    }

    /// Returns the WCAG contrast ratio of two colours, from 1 to 21.
    fn contrast(first: Color, second: Color) -> f64 {
        let luminance = |colour| {
            let Color::Rgb(red, green, blue) = colour else {
                panic!("{colour} is not an RGB colour");
            };
            let linear = |part: u8| {
                let part = f64::from(part) / 255.0;
                if part <= 0.04045 {
                    part / 12.92
                } else {
                    ((part + 0.055) / 1.055).powf(2.4)
                }
            };
            0.2126 * linear(red) + 0.7152 * linear(green) + 0.0722 * linear(blue)
        };
        let first = luminance(first) + 0.05;
        let second = luminance(second) + 0.05;
        first.max(second) / first.min(second)
    }

    #[test]
    fn every_role_can_be_read() {
        let black = [Color::Rgb(0, 0, 0), Color::Rgb(0x1e, 0x1e, 0x2e)];
        let white = [Color::Rgb(255, 255, 255), Color::Rgb(0xfa, 0xfa, 0xfa)];
        // the colours of `high-contrast` are the terminal's own
        for (name, backgrounds) in [("dark", black), ("colour-blind", black), ("light", white)] {
            let theme = Theme::named(name, Path::new("/nowhere"), Background::Dark).unwrap();
            let text_colours = [
                theme.text,
                theme.dim,
                theme.accent,
                theme.broken,
                theme.warning,
                theme.good,
                theme.added,
                theme.removed,
            ];
            for background in backgrounds {
                for colour in text_colours {
                    let found = contrast(colour, background);
                    assert!(found >= 4.5, "{name}: {colour} on {background}: {found:.1}");
                }
                for drawn in [theme.bar, theme.bar_used] {
                    let found = contrast(drawn, background);
                    assert!(found >= 3.0, "{name}: {drawn} on {background}: {found:.1}");
                }
            }
            for colour in text_colours {
                let found = contrast(colour, theme.selection);
                assert!(found >= 4.0, "{name}: {colour} selected: {found:.1}");
            }
            let found = contrast(Color::Rgb(255, 255, 255), theme.armed);
            assert!(found >= 4.5, "{name}: armed: {found:.1}");
        }
    }

    #[test]
    fn either_theme_is_readable_on_both_backgrounds() {
        let theme = Theme::named("either", Path::new("/nowhere"), Background::Unknown).unwrap();
        assert_eq!(theme.text, Color::Reset);
        for background in [Color::Rgb(0x18, 0x18, 0x1c), Color::Rgb(0xfa, 0xfa, 0xfa)] {
            for colour in [
                theme.dim,
                theme.accent,
                theme.broken,
                theme.warning,
                theme.good,
                theme.added,
                theme.removed,
            ] {
                let found = contrast(colour, background);
                assert!(found >= 3.8, "{colour} on {background}: {found:.1}");
            }
            for drawn in [theme.bar, theme.bar_used, theme.border] {
                let found = contrast(drawn, background);
                assert!(found >= 2.8, "{drawn} on {background}: {found:.1}");
            }
        }
        for background in [theme.selection, theme.armed] {
            assert!(contrast(Color::Rgb(255, 255, 255), background) >= 4.5);
        }
    }

    #[test]
    fn the_background_is_read_from_the_environment() {
        assert_eq!(Background::from_colorfgbg(Some("0;15")), Background::Light);
        assert_eq!(Background::from_colorfgbg(Some("15;0")), Background::Dark);
        assert_eq!(Background::from_colorfgbg(Some("12;8")), Background::Dark);
        assert_eq!(Background::from_colorfgbg(None), Background::Unknown);
    }
}
