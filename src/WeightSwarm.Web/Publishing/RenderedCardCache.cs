using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Publishing;

/// <summary>
/// Keeps the HTML of model cards in a private folder, because a page is written again whenever its copies change, and
/// revisions often share a card. Thread-safe.
/// </summary>
internal sealed class RenderedCardCache(string folder)
{
    /// <summary>Returns the HTML of the card with this hash, and renders it only if that has not been done.</summary>
    public Html Get(Hash256 hash, byte[] card)
    {
        var path = GetPath(hash);
        string? markup = null;
        TryUseDisk(() => markup = File.Exists(path) ? File.ReadAllText(path) : null);
        if (markup is not null) return Html.FromRenderedMarkdown(markup);
        markup = MarkdownRenderer.Render(TextDecoder.Decode(card));
        TryUseDisk(() =>
        {
            Directory.CreateDirectory(folder);
            AtomicFile.Write(
                path, Encoding.UTF8.GetBytes(markup), UnixFileMode.UserRead | UnixFileMode.UserWrite, replace: true);
        });
        return Html.FromRenderedMarkdown(markup);
    }

    /// <summary>Deletes the HTML of all other cards, and what other versions of the program rendered.</summary>
    public void KeepOnly(IEnumerable<Hash256> cards) => TryUseDisk(() =>
    {
        if (!Directory.Exists(folder)) return;
        foreach (var path in Directory.GetFiles(folder).Except(cards.Select(GetPath))) ScratchFiles.Delete(path);
    });

    private static void TryUseDisk(Action action)
    {
        try
        {
            action();
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // Without the cache, an update only takes longer.
        }
    }

    private string GetPath(Hash256 card) => Path.Combine(folder, $"{card}-{DaemonVersion.Text}.html");
}
