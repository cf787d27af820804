//! Checks that the README screenshots match the frames that the program renders. `UPDATE_SCREENS=1`
//! regenerates them.

use crate::common::{
    picture::{saved, svg},
    screen::{app, frame, press},
};

#[test]
fn screenshots_match_the_rendered_frames() {
    for (name, keys) in [("overview", ""), ("incident", "<enter>")] {
        let mut app = app(true);
        press(&mut app, keys);
        let drawn = svg(&frame(&mut app, 120, 40));
        assert!(
            saved(name, &drawn) == drawn,
            "{name}.svg differs from what the program renders: run UPDATE_SCREENS=1 cargo test --test it readme"
        );
    }
}
