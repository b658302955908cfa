using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Platform.Linux;

public sealed class UserOwnedFolderCreatorTests : IDisposable
{
    // Only a privileged process can give a folder away.
    private static readonly UnixUser _service = ChooseUser(4321), _volunteer = ChooseUser(4322);

    private readonly string _root = SymlinkPathResolver.Resolve(
        Directory.CreateTempSubdirectory("weightswarm-").FullName);

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void MissingParents_BelongToTheOwnerOfTheExistingOne()
    {
        FileOwner.Change(_root, FileOwner.CurrentUserId, _volunteer.Id);

        UserOwnedFolderCreator.Create($"{_root}/a/b/c", _service);

        Assert.Equal(_volunteer.Id, FileOwner.GetUserId($"{_root}/a"));
        Assert.Equal(_volunteer.Id, FileOwner.GetUserId($"{_root}/a/b"));
        Assert.Equal(_service.Id, FileOwner.GetUserId($"{_root}/a/b/c"));
        Assert.Equal((UnixFileMode)0b111_101_101, File.GetUnixFileMode($"{_root}/a/b/c"));
    }

    [Theory]
    [InlineData("target")]
    [InlineData("link")]
    [InlineData("link/new")]
    [InlineData("link/new/deeper")]
    public void ExistingFolderOrLink_IsRejectedAndLeftUnchanged(string path)
    {
        const UnixFileMode Private = (UnixFileMode)0b111_000_000;
        var target = Directory.CreateDirectory($"{_root}/target", Private).FullName;
        Directory.CreateSymbolicLink($"{_root}/link", target);

        Assert.Throws<IOException>(() => UserOwnedFolderCreator.Create($"{_root}/{path}", _service));

        Assert.Equal((FileOwner.CurrentUserId, Private), (FileOwner.GetUserId(target), File.GetUnixFileMode(target)));
        Assert.Empty(Directory.EnumerateFileSystemEntries(target));
    }

    private static UnixUser ChooseUser(uint id) =>
        Privileges.CanActAsOtherUsers ? new(id, [id]) : UnixUser.Find(FileOwner.CurrentUserId);
}
