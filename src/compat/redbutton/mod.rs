//! The released API of `redbutton` that the program does not use.
