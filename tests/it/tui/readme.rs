//! Checks that the picture of an incident matches the frame that the program renders.
//! `UPDATE_SCREENS=1` regenerates it.

use crate::common::{
    picture::{saved, svg},
    screen::{app, frame, press},
};

#[test]
fn the_screenshot_matches_the_rendered_frame() {
    let mut app = app(true);
    press(&mut app, "<enter>");
    let drawn = svg(&frame(&mut app, 120, 40));
    assert!(
        saved("incident", &drawn) == drawn,
        "incident.svg differs from what the program renders: run UPDATE_SCREENS=1 cargo test --test it readme"
    );
}
