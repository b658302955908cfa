using System.Runtime.InteropServices;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Platform.Linux;

public sealed class LinuxOpenFlagsTests : IDisposable
{
    private const int TooManyLinks = 40; // ELOOP

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>Values from arch/arm64/include/uapi/asm/fcntl.h and include/uapi/asm-generic/fcntl.h.</summary>
    [Theory]
    [InlineData(Architecture.X64, 0x4000, 0x10000, 0x20000)]
    [InlineData(Architecture.Arm64, 0x10000, 0x4000, 0x8000)]
    public void ForArchitecture_MatchesKernelHeaders(Architecture architecture, int direct, int folder, int noFollow) =>
        Assert.Equal(new LinuxOpenFlags(direct, folder, noFollow), LinuxOpenFlags.ForArchitecture(architecture));

    [Fact]
    public void CurrentFlags_HaveExpectedEffect()
    {
        File.WriteAllText(_folder.At("file"), "");
        File.CreateSymbolicLink(_folder.At("link"), _folder.At("file"));
        Assert.Equal(LinuxFileSyscalls.NotAFolder, GetOpenError("file", LinuxOpenFlags.Current.Folder));
        Assert.Equal(TooManyLinks, GetOpenError("link", LinuxOpenFlags.Current.NoFollow));
        Assert.Throws<IOException>(() => FileFlusher.FlushFolder(_folder.At("file")));
        FileFlusher.FlushFolder(_folder.Root);
    }

    [Fact]
    public void FileOpenedWithoutBlocking_IsReadAtTheGivenOffset()
    {
        File.WriteAllText(_folder.At("file"), "0123456789");
        using var file = LinuxFileSyscalls.Open(_folder.At("file"), LinuxOpenFlags.NonBlocking, out _)!;
        var bytes = new byte[2];
        Assert.Equal(2, RandomAccess.Read(file, bytes, fileOffset: 5));
        Assert.Equal("56"u8, bytes);
    }

    private int GetOpenError(string name, int flags)
    {
        using var file = LinuxFileSyscalls.Open(_folder.At(name), flags, out var error);
        return error;
    }
}
