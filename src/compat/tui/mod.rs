//! The released API of `tui` that the program does not use.
