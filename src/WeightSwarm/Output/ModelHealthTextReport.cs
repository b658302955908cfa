using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Text output of <c>health</c>: which models are safe, and why the others are not.</summary>
internal sealed class ModelHealthTextReport(HealthReply reply, TimeProvider clock)
{
    private const string Invite = "invite one with `weightswarm invite`";
    private const int MaxShortList = 10;
    private const int MaxOriginsShown = 5;

    // Limits on a terminal: the rows of the table, and the lines of each list below it.
    private const int MaxRows = 20, MaxNotes = 5;

    private readonly ModelNameFormatter _names =
        new(reply.Models.Select(model => (model.Name, model.Selection, model.Revision)));
    private readonly ILookup<string, string> _fullCommits =
        reply.Models.Where(model => model.Extent == "commit").ToLookup(model => model.Name, model => model.Revision);

    /// <summary>
    /// Writes the summary, one row per model, and remarks on the models that are not safe. A terminal gets the worst
    /// models first and, without <c>--wide</c>, only the start of each long list.
    /// </summary>
    public void Write(TextOutput text)
    {
        var now = clock.GetUtcNow();
        if (reply.CutOff)
            text.Line(
                "This node cannot reach any other, so the following may be out of date. Run `weightswarm status`.");
        List<ModelHealth> models = [.. text.IsTerminal ? SortWorstFirst(reply.Models) : reply.Models];
        text.Line(Summarise());
        if (ModelStatusText.DescribeSurvival(models) is { } survival) text.Line($"{survival}.");
        if (text.IsTerminal && models.Count > MaxRows && models[0].GetRisk() != ModelLossRisk.Safe)
            text.Line($"By risk: {string.Join(", ", models.CountBy(m => m.Risk).Select(r => $"{r.Value} {r.Key}"))}.");
        if (reply.ModelsUnlisted > 0) text.Line(UncataloguedModelHints.Summarise(reply.ModelsUnlisted));
        WriteOrigins(text, now);
        if (models.Count > 0) WriteTable(text, models);
        // Each model's remark already asks for a second node, and `status` has the details.
        var problems = reply.Troubles.Where(problem =>
            text.IsWide || models.Count == 0 || problem.Name != DiagnosticKinds.NoSpareNode.Name).ToList();
        var isBrief = models.Count == 1 && text.IsTerminal && !text.IsWide;
        var remarks = models
            .SelectMany(model => GetRemarks(model, isBrief, problems.Count > 0).Select(remark => (model, remark)))
            .GroupBy(pair => pair.remark, pair => GetName(pair.model)).ToList();
        if (remarks.Count > 0) text.Line();
        WriteNotes(text, remarks, "remark", remark => text.Line($"{FormatNames([.. remark])}: {remark.Key}"));
        if (models is not [var only] || text.IsWide || only.InfoHashV2 == reply.SpaceForNextCopy?.InfoHashV2)
            SpaceShortfallReport.WriteText(text, reply.SpaceForNextCopy, reply.SpaceNeededBytes);
        WriteNetworkProblems(text, isBrief ? problems.Take(1) : problems);
        WriteNotes(
            text, models.FindAll(model => model.Missing is not null), "incomplete model",
            model => MissingFilesFormatter.WriteLine(text, model.Name, model.Revision, model.Missing));
        var tested = models.Where(model => model.LastDrill is not null);
        if (text.IsTerminal) tested = tested.OrderBy(m => m.LastDrill.Ok).ThenByDescending(m => m.LastDrill.AtMs);
        WriteNotes(text, [.. tested], "test restore", model => text.Line(
            $"{GetName(model)}: last test restore {DisplayFormatter.FormatAge(model.LastDrill.AtMs, now)}: "
            + TestRestoreReport.Format(model.LastDrill)));
        if (text.IsWide) WriteBasis(text);
        else if (models.Count > 1 && reply.Lifetime is { } lifetime && models.Exists(model => model.HasLossWithinAYear))
        {
            text.Line();
            text.Line(LossProbabilityFormatter.DescribeBasis(lifetime));
        }
    }

    private static IEnumerable<ModelHealth> SortWorstFirst(IEnumerable<ModelHealth> models) => models
        .OrderByRisk(model => model.GetRisk())
        .ThenByDescending(HasOriginChanged).ThenBy(model => model.Missing is null)
        .ThenBy(model => model.Counted).ThenByDescending(model => model.LossWithinAYear)
        .ThenBy(model => model.Name, StringComparer.Ordinal);

    private void WriteTable(TextOutput text, List<ModelHealth> models)
    {
        var shown = text.GetShownCount(models.Count, MaxRows);
        var rows = text.IsTerminal
            ? models.Take(shown) : models.OrderByDescending(HasOriginChanged);
        text.Line();
        text.Table(BuildTable(rows, text.IsWide, text.IsTerminal));
        if (shown < models.Count)
            text.Line($"And {Plural.Format(models.Count - shown, "more model")} at equal or lower risk; " +
                "`weightswarm health --wide` lists all.");
    }

    /// <summary>
    /// Writes one of the lists below the model table. Shortens it only if the table is shortened too.
    /// </summary>
    private void WriteNotes<T>(TextOutput text, List<T> notes, string noun, Action<T> write)
    {
        var shown = reply.Models.Count > MaxRows ? text.GetShownCount(notes.Count, MaxNotes) : notes.Count;
        foreach (var note in notes.Take(shown)) write(note);
        if (shown < notes.Count) text.Line($"And {Plural.Format(notes.Count - shown, $"more {noun}")}.");
    }

    private void WriteNetworkProblems(TextOutput text, IEnumerable<TroubleInfo> problems)
    {
        // The remark on a model that cannot be restored has already named its holders.
        var holders = UnreachableNodeFormatter.ListWithoutPath(reply.Models.Where(m => m.SlicesUnreachable == 0));
        if (holders.Count > 0)
            text.Line($"This node cannot reach {UnreachableNodeFormatter.FormatHolders(holders)}: the ports " +
                "are closed on both sides, and no other node connects them.");
        foreach (var problem in problems)
        {
            text.Line();
            text.Line($"{problem.Text}. {problem.Remedy}.");
        }
    }

    /// <summary>Lists the models whose availability at the URL they came from has changed, most recent first.</summary>
    private void WriteOrigins(TextOutput text, DateTimeOffset now)
    {
        var changed = reply.Models.Where(HasOriginChanged)
            .OrderByDescending(m => m.Origin.SinceMs)
            .ToList();
        var shown = text.IsWide ? changed.Count : MaxOriginsShown;
        if (changed.Count > 0) text.Line();
        foreach (var model in changed.Take(shown))
            text.Line($"{GetName(model)} {DescribeOriginChange(model, now)}");
        if (changed.Count > shown)
            text.Line("The original site has also changed for " +
                $"{Plural.Format(changed.Count - shown, "more model")}; see `weightswarm health --wide`");
    }

    private string Summarise()
    {
        var (all, unsafeCount) =
            (reply.Models.Count, reply.Models.Count(model => model.GetRisk() != ModelLossRisk.Safe));
        var incomplete = reply.Models.Count(model => model.Missing is not null);
        var missingNote = incomplete == 0 ? "" : all == 1
            ? " Some of its files are missing." : $" {incomplete} {(incomplete == 1 ? "is" : "are")} missing files.";
        var isFragile = reply.Models.Any(LossProbabilityFormatter.IsFragile);
        var checking = reply.Models.Count(model => model.GetRisk() == ModelLossRisk.Checking);
        var (pending, state) = checking > 0 ? (checking, "being checked")
            : (reply.Models.Count(model => model.GetRisk() == ModelLossRisk.Arriving), "arriving");
        var subject = reply.Models is [{ IsCommit: true } only]
            ? $"The commit {DisplayFormatter.Abbreviate(only.Revision)}" : "The model";
        var summary = (all, unsafeCount) switch
        {
            (0, _) when reply.ModelsUnlisted > 0 => "This node has no catalogued models.",
            (0, _) when reply.CutOff => "No models are known yet.",
            (0, _) => "No models yet. To add one: `weightswarm add ORG/MODEL`",
            (1, 0) when isFragile => $"{subject} meets its target.",
            (_, 0) when isFragile => $"All {all} models meet their target.",
            (1, 0) => $"{subject} {(reply.CutOff ? "was" : "is")} safe.",
            (_, 0) => $"All {all} models {(reply.CutOff ? "were" : "are")} safe.",
            (1, _) when pending > 0 => $"{subject} is {state}.",
            _ when pending > 0 => $"{pending} of {all} models {(pending == 1 ? "is" : "are")} {state}."
                + (unsafeCount == pending ? "" : $" Not safe: {unsafeCount - pending} more."),
            (1, _) => $"{subject} is not safe.",
            _ => $"{unsafeCount} of {all} models {(unsafeCount == 1 ? "is" : "are")} not safe.",
        };
        return summary + missingNote;
    }

    private Table BuildTable(IEnumerable<ModelHealth> rows, bool isWide, bool isTerminal)
    {
        var showsWhole = isTerminal && reply.Models.All(model => model.HasWhole);
        var isEstimated = reply.Models.Any(model => model.HasLossWithinAYear);
        string[] estimate = isEstimated ? ["?LOST IN A YEAR"] : [];
        string[] more = isWide
            ? [">SIZE", ">CHECKED", ">NOT YET CHECKED", ">ONLINE", ">ON THE WAY", "REVISION"] : ["?>SIZE"];
        string[] origin = reply.Models.Any(model => model.Origin is not null) ? ["+ORIGIN"] : [];
        string[] whole = showsWhole ? ["+>WHOLE"] : [];
        // Scripts rely on the piped columns, so there a remark says if copies are offline.
        string[] online = isTerminal && !isWide ? [">ONLINE"] : [];
        var table = new Table(["MODEL", "COPIES", .. whole, "RISK", .. online, .. origin, .. estimate, .. more]);
        foreach (var model in rows)
        {
            TableCell[] state = origin.Length > 0 ? [FormatOriginState(model)] : [];
            TableCell[] wholeCopies = showsWhole ? [TableCell.FromNumber(model.Whole)] : [];
            TableCell[] onlineCopies = online.Length > 0 ? [TableCell.FromNumber(model.Online)] : [];
            TableCell[] chance = isEstimated ? [LossProbabilityFormatter.Format(model, reply.Lifetime)] : [];
            TableCell[] rest = isWide
                ?
                [
                    ByteSize.FormatCompact(model.Bytes), TableCell.FromNumber(model.Verified),
                    TableCell.FromNumber(model.Counted - Math.Min(model.Counted, model.Verified)),
                    TableCell.FromNumber(model.Online),
                    TableCell.FromNumber(model.Fetching), DisplayFormatter.Abbreviate(model.Revision),
                ]
                : [ByteSize.FormatCompact(model.Bytes)];
            table.Add(
            [
                GetName(model), $"{model.Counted} of {model.TargetCopies}", .. wholeCopies,
                TableCell.FromRisk(model.Risk, model.Missing), .. onlineCopies, .. state, .. chance, .. rest,
            ]);
        }
        return table;
    }

    /// <summary>
    /// Returns a model's problems with their remedies; none if it is safe and can run. A brief report has one next
    /// step for the copies, which is to fix the network's problem if there is one.
    /// </summary>
    private IEnumerable<string> GetRemarks(ModelHealth model, bool isBrief, bool hasNetworkProblem)
    {
        var copies = GetRemarksOnCopies(model, showsOnline: !isBrief);
        if (isBrief) copies = copies.Take(hasNetworkProblem && model.Online > 0 ? 0 : 1);
        if (model.Arriving is { } arrival) copies = [ModelStatusText.FormatArrival(arrival)];
        if (HolderConditionFormatter.Describe(model) is { } conditions) copies = copies.Append(conditions);
        return copies.Concat(model.CommitNotes).Concat(GetRemarksOnFiles(model));
    }

    private IEnumerable<string> GetRemarksOnCopies(ModelHealth model, bool showsOnline)
    {
        var isShort = model.Counted < model.TargetCopies + model.Leaving;
        var condition = model.GetCondition();
        var lacksSource = condition is ModelCondition.Offline or ModelCondition.DiskMissing;
        var unrestorable = condition == ModelCondition.Lost ? null
            : UnreachableNodeFormatter.ExplainUnrestorable(model);
        var isExplained = lacksSource && unrestorable is not null;
        if (unrestorable is not null) yield return unrestorable + (isExplained ? FormatRemedy(model) : "");
        else if (model.Online < model.Counted && (showsOnline || !isShort))
            yield return ModelStatusText.DescribeOnline(model)
                + (model.Fetching > 0 && model.NextCopy is null ? $", and {ModelStatusText.CopyInProgress}" : "")
                + (condition == ModelCondition.OneOnline && !isShort ? FormatCause(model) : "");
        if (isShort && !isExplained) yield return DescribeShortfall(model);
        else if (LossProbabilityFormatter.IsFragile(model)) yield return DescribeFragile(model);
        if (model.HasWhole && model.Whole < model.Counted) yield return ModelStatusText.DescribeWholeCopies(model);
    }

    private IEnumerable<string> GetRemarksOnFiles(ModelHealth model)
    {
        // In a long list, one remark with a placeholder stands for all such models.
        var (name, revision) = reply.Models.Count > MaxShortList
            ? ("ORG/MODEL", "COMMIT") : (model.Name, model.Revision);
        var repository = DatasetName.ToRepository(name, model.Source);
        if (MissingFilesFormatter.DescribeExtent(model.Extent, repository, revision) is { Length: > 0 } extent
            && !HasFullCommit(model))
            yield return extent;
        foreach (var needed in model.Needed.Where(ReplyStateReader.IsMissing))
            yield return $"cannot run without {ModelDependencyFormatter.FormatName(needed)}: " +
                $"{ModelDependencyFormatter.FormatRemedy(needed)}";
    }

    private bool HasFullCommit(ModelHealth model) =>
        _fullCommits[model.Name].Any(commit => model.Revision.StartsWith(commit, StringComparison.Ordinal));

    private string DescribeShortfall(ModelHealth model)
    {
        var condition = model.GetCondition();
        var (state, cause) = (ModelStatusText.DescribeState(model), FormatCause(model));
        var name = GetNamedCommit(model) ?? ModelLabels.Format(model.Name, model.Selection);
        var why = $"`weightswarm why {ShellQuoting.Quote(name)}`";
        if (condition == ModelCondition.Checking) return state;
        if (condition == ModelCondition.Lost) return state + cause;
        var next = ModelStatusText.DescribeNextCopy(model, clock.GetUtcNow(), ms => FriendlyTime.Format(ms, clock));
        if (condition == ModelCondition.Uncounted && next is null)
            return state + (cause.Length > 0 ? cause : $"; {why} shows why");
        var copies = ModelStatusText.FormatCopiesAndLeaving(model);
        if (next is not null) copies += $", {next}";
        if (model.WantedByNobody.Length > 0) return $"{copies}, and {ModelStatusText.NoNodeCanCopy}{cause}";
        if (next is not null) return copies;
        return copies + (cause.Length > 0 ? cause : $"; {why} shows what happens next");
    }

    private string FormatCause(ModelHealth model) =>
        (model.GetObstacle() is { Length: > 0 } obstacle ? $": {obstacle}" : "") + FormatRemedy(model);

    // The problem that stalls a model is printed below, with the same remedy.
    private string FormatRemedy(ModelHealth model)
    {
        var isPrintedBelow = model.StalledBy.Length > 0 && reply.Troubles.Count > 0;
        return !isPrintedBelow && ModelStatusText.DescribeRemedy(model) is { Length: > 0 } remedy ? $". {remedy}" : "";
    }

    private string DescribeFragile(ModelHealth model)
    {
        var name = reply.Models.Count > MaxShortList ? "MODEL"
            : ShellQuoting.Quote(GetNamedCommit(model) ?? GetName(model));
        if (model.HasSpareNode)
            return "another copy would help it to last, and there is room: the founder can run " +
                $"`weightswarm network set --model {name} --copies {model.Counted + 1}`";
        if (model.GetObstacle().Length > 0) return $"no node could replace a lost copy{FormatCause(model)}";
        if (model.Counted == 1) return $"one failed disk loses it, so it needs a second node: {Invite}";
        return $"{(model.Counted == 2 ? "a third" : "one more")} node could replace a lost copy: {Invite}";
    }

    private string GetName(ModelHealth model) => _names.Format(model.Name, model.Selection, model.Revision);

    // In a suggested command, the name alone could lead to other weights.
    private static string? GetNamedCommit(ModelHealth model) =>
        model.IsCommit ? $"{model.Name}@{model.Revision}" : null;

    private static string FormatNames(IReadOnlyList<string> names) => names.Count <= 3 ? string.Join(", ", names)
        : $"{string.Join(", ", names.Take(2))} and {names.Count - 2} more";

    private void WriteBasis(TextOutput text)
    {
        text.Line();
        text.Line(
            "A copy counts towards the target while the node that stores it reports it and passes audits; by " +
            "default, copies that share a subnet, operator or site count as one. A model has as many copies as its " +
            "least replicated part. A copy is whole if one node holds all of it. The CHECKED column shows this " +
            "node's own copies and recently audited ones. The URL that a model came from (its origin) never counts " +
            "as a copy.");
        if (reply.Lifetime is { } lifetime) text.Line(LossProbabilityFormatter.DescribeBasis(lifetime));
    }

    /// <summary>
    /// Whether the model's availability at the URL it came from has changed so that it gets extra replicas.
    /// </summary>
    private static bool HasOriginChanged(ModelHealth model) => model.Origin is { ExtraCopies: > 0 };

    /// <summary>
    /// Describes what changed at the model's download origin, and the resulting target number of copies. Phrased to
    /// follow the model's name.
    /// </summary>
    private static string DescribeOriginChange(ModelHealth model, DateTimeOffset now) =>
        $"{model.Origin.Words}, first noticed {DisplayFormatter.FormatAge(model.Origin.SinceMs, now)}. The network " +
            $"now aims for {model.TargetCopies} copies instead of {model.TargetCopies - model.Origin.ExtraCopies}." +
            (!model.MakingRoom ? "" : $" {ModelStatusText.MakingRoom}. Each of those keeps at least 3 copies.");

    /// <summary>Formats the model's status at its download origin for a table cell; a dash if unknown.</summary>
    private static string FormatOriginState(ModelHealth model) => model.Origin?.State.Replace('-', ' ') ?? "-";
}
