using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Tests.Core.Common.Names;

public sealed class NameSuggestionsTests
{
    private static readonly string[] _names = ["status", "health", "ls", "restore", "donate", "donations", "drain"];

    [Theory]
    [InlineData("statsu", "status")]
    [InlineData("STATUS", "status")]
    [InlineData("sl", "ls")]
    [InlineData("donat", "donate", "donations")]
    [InlineData("rest", "restore")]
    [InlineData("x")]
    [InlineData("")]
    [InlineData("bogus")]
    public void Of_AMistypedName_IsTheNearestFirst(string typed, params string[] meant) =>
        Assert.Equal(meant, NameSuggestions.Find(typed, _names));

    [Fact]
    public void Question_OfNoName_IsNothing() => Assert.Empty(NameSuggestions.FormatQuestion([]));
}
