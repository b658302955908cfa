using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

internal static class AddModelPreviewMapper
{
    private const int MaxFiles = 100, MaxLeftOut = 1000;

    public static PreviewReply Map(IEnumerable<AddModelPreview> previews, ModelDependencyMapper needed)
    {
        var reply = new PreviewReply();
        foreach (var preview in previews)
        {
            var info = Map(preview);
            info.Needed.AddRange(needed.Map(preview.Related));
            reply.Models.Add(info);
        }
        return reply;
    }

    public static PreviewInfo Map(HuggingFaceAddPlan plan) => new()
    {
        Path = plan.Choice.Hub.GetPageUrl($"{plan.Model.Name}/tree/{plan.Model.Commit}"),
        Name = plan.Model.Name,
        Revision = plan.Revision,
        Licence = plan.Licence,
        Files = (uint)plan.Model.Files.Length,
        Bytes = (ulong)plan.Model.Bytes,
        Alike = plan.Known is { } known ? $"{known.Model}@{known.Revision}" : "",
        Largest = { MapLargest(plan.Model.Files.Select(file => (file.Path, file.Bytes))) },
        Notes = { plan.Notes },
    };

    public static PreviewInfo Map(TorrentAddPlan plan) => new()
    {
        Path = plan.Magnet,
        Name = plan.Name.ToString(),
        Licence = plan.Licence,
        Files = (uint)plan.Files.Length,
        Bytes = (ulong)plan.Bytes,
        Alike = plan.Preserved is { } known ? $"{known.Model}@{known.Revision}" : "",
        Largest = { MapLargest(plan.Files.Select(file => (file.Path, file.Bytes))) },
    };

    private static IEnumerable<PreviewFile> MapLargest(IEnumerable<(string Path, long Bytes)> files) =>
        files.OrderByDescending(file => file.Bytes).Take(MaxFiles)
            .Select(file => new PreviewFile { Path = file.Path, Bytes = (ulong)file.Bytes });

    private static PreviewInfo Map(AddModelPreview preview)
    {
        var info = new PreviewInfo
        {
            Path = preview.Path,
            Held = preview.IsHeld,
            Alike = preview.Match is { } entry ? $"{entry.Model}@{entry.Revision}" : "",
        };
        if (preview.Problem is { } problem)
            info.Problem = new PreviewProblem
            {
                Code = problem.Code,
                Message = problem.Message,
                ExitCode = (uint)problem.Exit,
            };
        if (preview.Plan is { } plan) Fill(info, plan);
        return info;
    }

    private static void Fill(PreviewInfo info, AddModelPlan plan)
    {
        info.Name = plan.Name?.ToString() ?? "";
        info.Revision = plan.Revision;
        info.Licence = plan.Licence;
        info.Files = (uint)plan.Scan.Files.Length;
        info.Bytes = (ulong)plan.Scan.Bytes;
        info.Largest.AddRange(MapLargest(plan.Scan.Files.Select(file => (file.Path, file.Bytes))));
        info.Notes.AddRange(ExcludedFileMessages.Format(plan.Scan.SkippedPaths));
        info.Notes.AddRange(plan.Notes);
        info.LeftOut.AddRange(plan.Scan.SkippedPaths.Take(MaxLeftOut).Select(item => new LeftOutInfo
        {
            Path = item.Path,
            Reason = item.Kind.ToString().ToLowerInvariant(),
        }));
    }
}
