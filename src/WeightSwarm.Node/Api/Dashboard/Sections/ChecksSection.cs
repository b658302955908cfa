using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Whether what is held is still what it was, and whether it comes back.</summary>
internal static class ChecksSection
{
    /// <param name="models">What <c>health</c> says.</param>
    /// <param name="reads">Of what is held here.</param>
    /// <param name="isTrying">A trial restore runs.</param>
    /// <param name="change">What the reader may do.</param>
    /// <param name="now">The local time.</param>
    public static Html Of(
        HealthReply models, IReadOnlyCollection<ModelReadInfo> reads, bool isTrying, Change change,
        DateTimeOffset now) => Html.Of($"""
        <section class="card checks" aria-labelledby="checks">
        <h2 id="checks">Checks</h2>
        <dl>
        <div><dt>Files on your disk</dt><dd>{Read(reads, now)}</dd></div>
        <div><dt>Trial restore</dt><dd>{Trial(models, isTrying, now)}</dd></div>
        </dl>
        {(isTrying ? Html.None : change.Button("try-restore", "Try a restore now", "weightswarm restore --drill"))}
        </section>
        """);

    private static string Read(IReadOnlyCollection<ModelReadInfo> reads, DateTimeOffset now)
    {
        if (reads.Count == 0) return "Nothing is held yet.";
        var doubted = reads.Sum(read => read.SlicesDoubted);
        if (doubted > 0) return $"{Plural.Format(doubted, "part")} not as it was; being read or fetched again.";
        var oldest = reads.Min(read => read.ReadMs);
        return oldest == 0 ? "They are read one after the other, and not all were yet."
            : $"All were read and found right; the longest ago {Say.Ago(oldest, now)}.";
    }

    private static string Trial(HealthReply models, bool isTrying, DateTimeOffset now)
    {
        if (isTrying) return "One runs now.";
        var last = models.Models.Where(model => model.LastDrill is not null).MaxBy(model => model.LastDrill.AtMs);
        if (last is null) return "None yet. It gets a model back from the others, compares it, and deletes it.";
        var when = Say.Ago(last.LastDrill.AtMs, now);
        var took = DurationText.Format(TimeSpan.FromMilliseconds(Math.Max(1000, last.LastDrill.Milliseconds)));
        return last.LastDrill.Ok ? $"{last.Name} came back whole {when}, in {took}."
            : $"{last.Name} did not come back {when}: {last.LastDrill.Outcome}.";
    }
}
