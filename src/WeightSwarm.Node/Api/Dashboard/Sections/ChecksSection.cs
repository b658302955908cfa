using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Renders the results of local verification and of the last test restore.</summary>
internal static class ChecksSection
{
    /// <param name="models">The result of <c>health</c>.</param>
    /// <param name="reads">The verification times of the models held here.</param>
    /// <param name="isTrying">Whether a test restore is running.</param>
    /// <param name="change">The controls available to the user.</param>
    /// <param name="now">The local time.</param>
    public static Html Of(
        HealthReply models, IReadOnlyCollection<ModelReadInfo> reads, bool isTrying, Change change,
        DateTimeOffset now) => Html.Of($"""
        <section class="card checks" aria-labelledby="checks">
        <h2 id="checks">Checks</h2>
        <dl>
        <div><dt>Files on your disk</dt><dd>{Read(reads, now)}</dd></div>
        <div><dt>Test restore</dt><dd>{Trial(models, isTrying, now)}</dd></div>
        </dl>
        {(isTrying ? Html.None : change.Button("try-restore", "Run a test restore", "weightswarm restore --drill"))}
        </section>
        """);

    private static string Read(IReadOnlyCollection<ModelReadInfo> reads, DateTimeOffset now)
    {
        if (reads.Count == 0) return "Nothing is stored yet.";
        var doubted = reads.Sum(read => read.SlicesDoubted);
        if (doubted > 0) return $"{Plural.Format(doubted, "part")} may be damaged; verifying or downloading again.";
        var oldest = reads.Min(read => read.ReadMs);
        return oldest == 0 ? "Verification is in progress; some files have not been checked yet."
            : $"All verified; oldest check {Say.Ago(oldest, now)}.";
    }

    private static string Trial(HealthReply models, bool isTrying, DateTimeOffset now)
    {
        if (isTrying) return "Running now.";
        var last = models.Models.Where(model => model.LastDrill is not null).MaxBy(model => model.LastDrill.AtMs);
        if (last is null)
            return "None yet. A test restore downloads a model from other nodes, verifies it and deletes it.";
        var when = Say.Ago(last.LastDrill.AtMs, now);
        var took = DurationText.Format(TimeSpan.FromMilliseconds(Math.Max(1000, last.LastDrill.Milliseconds)));
        return last.LastDrill.Ok ? $"{last.Name} was restored successfully {when}, in {took}."
            : $"{last.Name} could not be restored {when}: {last.LastDrill.Outcome}.";
    }
}
