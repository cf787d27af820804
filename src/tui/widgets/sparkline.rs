//! A line of bars that is readable without colour.

/// The bars, from lowest to highest.
const STEPS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

/// Renders shares from 0 to 1, with a dot where nothing was measured.
pub(in crate::tui) fn sparkline(shares: &[Option<f64>]) -> String {
    let bar = |share: f64| STEPS[((share * STEPS.len() as f64) as usize).min(STEPS.len() - 1)];
    shares.iter().map(|share| share.map_or('·', bar)).collect()
}

/// Returns the highest of the shares.
pub(in crate::tui) fn peak(shares: &[Option<f64>]) -> Option<f64> {
    shares.iter().flatten().copied().reduce(f64::max)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scale_is_fixed_and_gaps_differ_from_zero() {
        let shares = [Some(0.0), None, Some(0.49), Some(1.0), Some(1.3)];
        assert_eq!(sparkline(&shares), "▁·▄██");
    }
}
