using System.Text;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Tests.Torrent;

public sealed class NativeLibraryTests : IDisposable
{
    private const string Library = NativeLibraryCheck.TorrentLibrary;

    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-library-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void MissingLibrary_IsNamedWithItsFolder() =>
        Assert.StartsWith($"{_folder}/{Library} is missing", GetLoadError());

    [Theory]
    [InlineData("libtorrent-rasterbar.so", "libtorrent-elsewhere.so")]
    [InlineData("GLIBCXX_3.4.21", "GLIBCXX_9.9.99")]
    public void UnmetDependency_IsNamed(string needed, string unavailable)
    {
        var bytes = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, Library));
        Encoding.ASCII.GetBytes(unavailable).CopyTo(bytes, bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(needed)));
        File.WriteAllBytes(Path.Combine(_folder, Library), bytes);
        // A bundled libtorrent is found only if it is loaded already.
        NativeLibraryCheck.Run();

        Assert.Contains(unavailable, GetLoadError(), StringComparison.Ordinal);
    }

    private string GetLoadError() => Assert.Throws<DllNotFoundException>(
        () => NativeLibraryCheck.LoadFile(Library, _folder)).Message;
}
