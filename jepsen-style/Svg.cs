using System.Security;

namespace Sched.JepsenStyle;

/// <summary>What the charts of the benchmarks and the soak share.</summary>
internal static class Svg
{
    // The image paints its own background, because a page's theme can differ from the system's color scheme.
    public const string Style = """
        <style>
        svg { font: 13px system-ui, sans-serif }
        .page { fill: #fff } text { fill: #1f2328 } .title { font-weight: 600 } .note { fill: #59636e }
        .sched { fill: #0969da } .peer { fill: #9aa4af } .range { stroke: #1f2328 }
        @media (prefers-color-scheme: dark) {
          .page { fill: #0d1117 } text { fill: #e6edf3 } .note { fill: #9198a1 }
          .sched { fill: #4493f8 } .peer { fill: #656c76 } .range { stroke: #e6edf3 }
        }
        </style>
        """;

    public static string Text(string style, int x, int y, string text) =>
        $"""<text class="{style}" x="{x}" y="{y}">{SecurityElement.Escape(text)}</text>""";
}
