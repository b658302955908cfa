using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports abnormally slow disks.</summary>
internal sealed class DiskSpeedDiagnostics(DiskReadSpeedTracker speed) : IDiagnosticSource
{
    // The slowest disks in common use are twenty times faster.
    private const long SlowBytesPerSecond = 4_000_000;

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        speed.All.Where(s => s.BytesPerSecond < SlowBytesPerSecond)
            .Select(s => new Diagnostic(
                DiagnosticKinds.DiskSlow, s.Folder,
                $"The disk of {s.Folder} is slow: it reads {ByteSize.Format(s.BytesPerSecond)} per second",
                SuggestRemedy()));

    private static RemedyList SuggestRemedy()
    {
        RemedyList check = $"Check its health (`sudo smartctl -a DEVICE`{ContainerEnvironment.OnHost}), cable and port";
        var measure = RemedyAction.Verify.Suggest(
            command => $"{command} measures the speed again", "This measures the speed again");
        return check.Or(measure, "; ");
    }
}
