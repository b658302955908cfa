using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Formats a test restore for <c>restore --drill</c> and <c>health</c>.</summary>
internal static class TestRestoreReport
{
    /// <summary>Returns "ok in 12.3 s", or the reason for the failure.</summary>
    public static string Format(DrillInfo drill)
    {
        var seconds = string.Create(CultureInfo.InvariantCulture, $"{drill.Milliseconds / 1000m:0.0} s");
        return drill.Ok ? $"ok in {seconds}" : $"failed after {seconds}: {drill.Outcome}";
    }
}
