using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Exporting;

/// <summary>
/// Writes a model's files into another program's model folder. Replaces only the Ollama manifest of an earlier export.
/// </summary>
internal sealed class ToolCacheWriter(ExportFolder folder, FileExporter exporter)
{
    /// <summary>Writes missing files and verifies existing ones.</summary>
    /// <exception cref="CommandException">Another file is in the way, or a file cannot be exported.</exception>
    public ExportResult Write(ToolCacheLayout layout, CancellationToken cancellation)
    {
        List<string> notes = [];
        var texts = layout.Texts
            .Select(text => text.OverridingPath is { } path && folder.Exists(path) ? text with { Path = path } : text)
            .Where(text => ShouldWrite(text, notes)).ToList();
        var files = layout.Files.Where(file => !IsPresent(file)).ToList();
        var copied = 0;
        try
        {
            foreach (var file in files.DistinctBy(file => file.Path))
            {
                cancellation.ThrowIfCancellationRequested();
                if (!folder.Exists(file.Path) && ExportFile(file)) copied++;
            }
        }
        finally
        {
            exporter.Commit();
        }
        foreach (var file in files.Where(file => file.Link.Length > 0))
            folder.Link(file.Link, folder.Resolve(file.Path));
        foreach (var text in texts) folder.WriteText(text.Path, text.Text);
        return new ExportResult(files.Count - copied, copied, layout.Files.Length - files.Count)
        {
            Notes = notes,
            UserFilesCopied = exporter.UserFilesCopied,
        };
    }

    private bool ShouldWrite(ToolCacheMetadataFile text, List<string> notes)
    {
        if (!folder.Exists(text.Path)) return true;
        var existing = folder.ReadText(text.Path) ?? "";
        var isAccepted = !text.IsRequired
            || text.SignificantParts.All(part => existing.Contains(part, StringComparison.Ordinal));
        if (text.OllamaName is not { } name) return isAccepted ? false : throw CreateConflictError(text.Path);

        var (old, wanted) = (CachedOllamaManifest.Parse(existing), CachedOllamaManifest.Parse(text.Text));
        var changed = string.Join(", ", old.ListChangedKinds(wanted));
        if (changed.Length == 0) return false;
        if (old.HasWeightsOf(wanted) && old.IsFromExport(folder))
        {
            notes.Add($"Replaced the earlier export of {name}, which differed in: {changed}");
            return true;
        }
        var conflict = $"{name} already exists in Ollama and was kept, although it differs in: {changed}. To replace " +
            $"it, save it with 'ollama cp {name} NEW-NAME', run 'ollama rm {name}', and export again";
        if (!isAccepted) throw new CommandException(ErrorCode.Exists, conflict);
        notes.Add(conflict);
        return false;
    }

    /// <exception cref="CommandException">A different file already has this name.</exception>
    private bool IsPresent(ToolCacheFile file)
    {
        var hasLink = file.Link.Length > 0 && folder.Exists(file.Link);
        // The program may already have the file under another hash.
        if (hasLink && folder.GetTarget(file.Link) != folder.Resolve(file.Path)) return CheckExisting(file, file.Link);
        return folder.Exists(file.Path) && CheckExisting(file, file.Path) && (hasLink || file.Link.Length == 0);
    }

    private bool CheckExisting(ToolCacheFile file, string path)
    {
        using var existing = folder.Open(path);
        return existing is not null && exporter.CheckExisting(file.Source, existing, folder.CreateParent(path))
            ? true : throw CreateConflictError(path);
    }

    /// <returns>Whether the file was copied.</returns>
    private bool ExportFile(ToolCacheFile file)
    {
        if (file.Source.Bytes == 0)
        {
            folder.WriteText(file.Path, "");
            return false;
        }
        var (parent, name) = (folder.CreateParent(file.Path), Path.GetFileName(file.Path));
        using var duplicate = file.Duplicate is null ? null : folder.Open(file.Duplicate);
        if (duplicate is not null && exporter.TryShare(file.Source, duplicate, parent, name)) return false;
        return exporter.Export(file.Source, parent, name);
    }

    private CommandException CreateConflictError(string path) => new(
        ErrorCode.Exists,
        $"'{folder.Resolve(path)}' already exists with different content; move it away, or specify another folder");
}
