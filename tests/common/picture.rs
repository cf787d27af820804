//! The pictures in the README. `UPDATE_SCREENS=1` regenerates them.

use std::fmt::Write;

use ratatui::{
    buffer::Buffer,
    style::{Color, Modifier},
};

fn hex(colour: Color, default: &str) -> String {
    match colour {
        Color::Rgb(r, g, b) => format!("#{r:02x}{g:02x}{b:02x}"),
        Color::Reset => default.into(),
        other => match other.to_string().as_str() {
            "Red" | "LightRed" => "#f14c4c".into(),
            "Green" | "LightGreen" => "#23d18b".into(),
            "Yellow" | "LightYellow" => "#e5e510".into(),
            "Blue" | "LightBlue" => "#3b8eea".into(),
            "Cyan" | "LightCyan" => "#29b8db".into(),
            "Gray" | "White" => "#e5e5e5".into(),
            "DarkGray" => "#808080".into(),
            "Black" => "#000000".into(),
            _ => default.into(),
        },
    }
}

/// Draws a frame as SVG.
pub fn svg(buffer: &Buffer) -> String {
    let cell_width = 8.4;
    let cell_height = 18.0;
    let area = buffer.area;
    let mut out = String::new();
    let width = f64::from(area.width) * cell_width + 16.0;
    let height = f64::from(area.height) * cell_height + 16.0;
    writeln!(out, "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width:.0} {height:.0}\" font-family=\"DejaVu Sans Mono, monospace\" font-size=\"14\">").unwrap();
    writeln!(
        out,
        "<rect width=\"100%\" height=\"100%\" rx=\"6\" fill=\"#15171c\"/>"
    )
    .unwrap();
    for y in 0..area.height {
        let mut x = 0;
        while x < area.width {
            let first = &buffer[(x, y)];
            let mut run = String::new();
            let start = x;
            while x < area.width && buffer[(x, y)].style() == first.style() {
                run.push_str(buffer[(x, y)].symbol());
                x += 1;
            }
            let px = f64::from(start) * cell_width + 8.0;
            let py = f64::from(y) * cell_height + 8.0;
            let reversed = first.modifier.contains(Modifier::REVERSED);
            let (fg, bg) = if reversed {
                (hex(first.bg, "#15171c"), hex(first.fg, "#d7dae0"))
            } else {
                (hex(first.fg, "#d7dae0"), hex(first.bg, ""))
            };
            if !bg.is_empty() {
                writeln!(out, "<rect x=\"{px:.1}\" y=\"{py:.1}\" width=\"{:.1}\" height=\"{cell_height}\" fill=\"{bg}\"/>", f64::from(x - start) * cell_width).unwrap();
            }
            if run.trim().is_empty() {
                continue;
            }
            let weight = if first.modifier.contains(Modifier::BOLD) {
                " font-weight=\"bold\""
            } else {
                ""
            };
            let faint = if first.modifier.contains(Modifier::DIM) {
                " opacity=\"0.6\""
            } else {
                ""
            };
            let text = run
                .replace('&', "&amp;")
                .replace('<', "&lt;")
                .replace('>', "&gt;");
            writeln!(out, "<text x=\"{px:.1}\" y=\"{:.1}\" fill=\"{fg}\"{weight}{faint} textLength=\"{:.1}\" xml:space=\"preserve\">{text}</text>", py + 14.0, f64::from(x - start) * cell_width).unwrap();
        }
    }
    out.push_str("</svg>\n");
    out
}

/// Returns the saved picture with this name, after replacing it with `drawn` if that is requested.
pub fn saved(name: &str, drawn: &str) -> String {
    let file = format!("{}/assets/screens/{name}.svg", env!("CARGO_MANIFEST_DIR"));
    if std::env::var_os("UPDATE_SCREENS").is_some() {
        std::fs::write(&file, drawn).unwrap();
    }
    std::fs::read_to_string(&file).unwrap()
}
