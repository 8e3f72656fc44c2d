using System.Globalization;

namespace Sched.Dashboard;

/// <summary>
/// Formats SVG coordinates for charts. Horizontal positions and widths are in percent and heights are in pixels, so
/// that charts scale to any width.
/// </summary>
internal static class ChartGeometry
{
    /// <summary>A share from 0% to 100%, so that no bar leaves its chart.</summary>
    public static string Percent(double part, double whole) =>
        (whole == 0 ? 0 : Math.Clamp(part / whole, 0, 1)).ToString("0.##%", CultureInfo.InvariantCulture);

    public static string Number(double number) => number.ToString("0.#", CultureInfo.InvariantCulture);
}
