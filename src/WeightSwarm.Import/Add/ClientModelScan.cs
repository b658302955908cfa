using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// The first step of <c>add</c>, run by the CLI on a folder that the daemon cannot read yet. The daemon continues from
/// its result in <see cref="ModelAdder.CheckScannedAsync"/>.
/// </summary>
public static class ClientModelScan
{
    /// <summary>Validates the options, and returns one request for each model at the path.</summary>
    /// <exception cref="CommandException">An option is invalid.</exception>
    public static IReadOnlyList<AddModelRequest> Split(AddModelRequest request)
    {
        request = AddModelPlanner.NameDataset(request);
        request.Options.Validate();
        return AddModelPlan.SplitByModel(request);
    }

    /// <summary>Scans one model. If the daemon then says that it is new, also looks for broken files.</summary>
    /// <exception cref="CommandException">The model would be rejected.</exception>
    public static async Task CheckAsync(
        AddModelRequest request, Func<V1.ClientScan, Task<bool>> askIfNew, CancellationToken cancellation)
    {
        var plan = AddModelPlan.Create(request, cancellation);
        if (!await askIfNew(ToMessage(plan))) return;
        plan.CheckFinished(request.Options.Force);
        _ = plan.Inspect(request.Options.Force, cancellation);
    }

    /// <summary>Rebuilds the parts of a plan that are compared with the catalogue.</summary>
    internal static AddModelPlan ToPlan(string path, V1.ClientScan model)
    {
        var scan = new FolderScanResult(path, [.. model.Files.Select(ToFile)], [])
        {
            Spare = [.. model.SkippedFiles.Select(ToFile)],
        };
        return new AddModelPlan(ModelName.Parse(model.Name, out _), model.Revision, model.Licence, scan, [])
        {
            Path = path,
            Filter = ModelFileFilter.Default,
            Extent = (ModelFileSetCompleteness)model.Completeness,
            PartialName = model.PartialName,
            IsNameGuessed = model.NameGuessed,
            Declared = new ModelLicence(model.DeclaredLicence, model.LicenceProblem)
            {
                Tag = model.LicenceTag,
                Files = [.. model.LicenceFiles.Select(file => (file.Key, file.Value))],
            },
        };
    }

    private static V1.ClientScan ToMessage(AddModelPlan plan) => new()
    {
        Name = plan.Name?.ToString() ?? "",
        PartialName = plan.PartialName,
        NameGuessed = plan.IsNameGuessed,
        Revision = plan.Revision,
        Completeness = (int)plan.Extent,
        Licence = plan.Licence,
        DeclaredLicence = plan.Declared.Id,
        LicenceTag = plan.Declared.Tag,
        LicenceProblem = plan.Declared.Problem,
        LicenceFiles = { plan.Declared.Files.ToDictionary(file => file.Path, file => file.Sha256) },
        Files = { plan.Scan.Files.Select(ToFileMessage) },
        SkippedFiles = { plan.Scan.Spare.Select(ToFileMessage) },
    };

    private static V1.ClientScanFile ToFileMessage(ScannedFile file) =>
        new() { Path = file.Path, Bytes = file.Bytes, Included = file.IsIncluded };

    private static ScannedFile ToFile(V1.ClientScanFile file) =>
        new(file.Path, FullPath: "", new FileChangeStamp { Bytes = file.Bytes }) { IsIncluded = file.Included };
}
