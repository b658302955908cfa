using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Anywhere.Jobs;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Downloads.Torrent;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>Describes what an <c>add</c> would do.</summary>
public static class AddModelPreviewMapper
{
    private const int MaxLeftOut = 1000;

    /// <summary>Describes a planned download from a hub.</summary>
    public static PreviewInfo Map(HubAddPlan plan) => new()
    {
        Path = plan.Choice.Hub.GetPageUrl($"{plan.Model.Name}/tree/{plan.Model.Commit}"),
        Name = plan.Name.ToString(),
        Revision = plan.Revision,
        Licence = plan.Licence,
        Files = (uint)plan.Model.Files.Length,
        Bytes = (ulong)plan.Model.Bytes,
        Alike = plan.Known is { } known ? $"{known.Model}@{known.Revision}" : "",
        Lines = { PreviewFileList.Create(plan.Model.Files.Select(file => (file.Path, file.Bytes))) },
        Notes = { plan.Notes },
        LeftOut = { Map(plan.Skipped) },
    };

    internal static PreviewInfo Map(TorrentAddPlan plan, IReadOnlyCollection<string> include)
    {
        var (files, skipped) = ModelFolderScanner.Select(
            plan.Files.Select(file => (file.Path, file.Bytes)), AddModelPlan.CreateFilter(include, []));
        var inspection = ModelInspectionResult.Combine(
            [.. files.Select(file => ModelInspector.InspectRemote(file.Path, file.Bytes))]);
        // An index cannot be read before the download, and it overrides the numbers in the shards' names.
        var hasIndex = files.Any(file => ModelFileClassifier.Classify(file.Path, []) == ModelFileKind.ShardIndex);
        return new PreviewInfo
        {
            Path = plan.Magnet,
            Name = plan.Name.ToString(),
            Licence = plan.Licence,
            Files = (uint)files.Length,
            Bytes = (ulong)files.Sum(file => file.Bytes),
            Alike = plan.Preserved is { } known ? $"{known.Model}@{known.Revision}" : "",
            Lines = { PreviewFileList.Create(files) },
            LeftOut = { Map(skipped) },
            Notes =
            {
                ExcludedFileMessages.Format(skipped),
                hasIndex ? [] : ModelFileProblemFormatter.FormatMissing(inspection),
            },
        };
    }

    private static IEnumerable<LeftOutInfo> Map(ImmutableArray<SkippedPath> skipped) => skipped.Take(MaxLeftOut)
        .Select(item => new LeftOutInfo { Path = item.Path, Reason = item.Kind.ToName() });

    internal static PreviewInfo Map(AddModelPreview preview)
    {
        var info = new PreviewInfo
        {
            Path = preview.Path,
            Held = preview.Plan?.Served is not null,
            Alike = (preview.Plan?.Match ?? preview.Plan?.Source?.Entry) is { } entry
                ? $"{entry.Model}@{entry.Revision}" : "",
            Problem = MapProblem(preview.Problem),
            Obstacle = MapProblem(preview.Obstacle),
        };
        if (preview.Plan is { } plan) Fill(info, plan);
        if (preview.Inspection is { } inspection) info.Notes.AddRange(ModelFileProblemFormatter.Format(inspection));
        return info;
    }

    private static PreviewProblem? MapProblem(CommandException? error) =>
        error is null
            ? null : new() { Code = error.Code.ToName(), Message = error.Message, ExitCode = (uint)error.ExitCode };

    private static void Fill(PreviewInfo info, AddModelPlan plan)
    {
        info.Name = plan.Name?.ToString() ?? "";
        info.Unnamed = plan.IsUnnamed;
        info.Revision = plan.Revision;
        info.Licence = plan.Licence;
        info.Files = (uint)plan.Scan.Files.Length;
        info.Bytes = (ulong)plan.Scan.Bytes;
        var files = plan.Scan.Files.Select(file => (file.Path, file.Bytes)).ToList();
        info.Lines.AddRange(PreviewFileList.Create(files));
        info.Notes.AddRange(ExcludedFileMessages.Format(plan.Scan.SkippedPaths));
        info.Notes.AddRange(plan.Notes);
        info.LeftOut.AddRange(Map(plan.Scan.SkippedPaths));
        if (info.Held) return;
        info.Notes.AddRange(ExcludedFileMessages.DescribeDuplicates(files));
        info.NameGuessed = plan.IsNameGuessed;
        if (plan.IsNameGuessed) info.Notes.Add(GuessedNameMessages.Warn(info.Name));
    }

    /// <summary>Previews a commit that was searched for by name. <paramref name="licence"/> may be empty.</summary>
    internal static PreviewInfo Map(AnywhereAddPlan plan, string licence)
    {
        var info = new PreviewInfo
        {
            Name = plan.Model,
            Revision = plan.Revision,
            Licence = licence.Length > 0 ? licence : plan.Licence,
            Files = (uint)plan.Files,
            Bytes = (ulong)plan.Bytes,
            Alike = plan.Known is null ? "" : $"{plan.Model}@{plan.Revision}",
            Lines = { PreviewFileList.Create(plan.Listed.Select(file => (file.Path, file.Bytes))) },
        };
        if (plan.Files == 0) info.Notes.Add("no holder is online; the download in `weightswarm jobs` is continued");
        if (plan.Shortfall is not { } shortfall) return info;
        info.Missing.AddRange(shortfall.Paths);
        info.CanLoad = shortfall.CanLoad;
        info.Notes.Add(shortfall.Note);
        return info;
    }
}
