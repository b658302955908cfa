using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Tests.Repository;

/// <summary>The configuration page matches the table of settings.</summary>
public class ConfigurationPageTests
{
    private const string Page = "docs/reference/settings.md";

    [Fact]
    public void Page_ListsAllSettings() => AssertOnPage(string.Join('\n', [
        "| setting | option | variable | default | change |",
        "|---|---|---|---|---|",
        .. SettingTable.All.Select(Row),
        "",
    ]));

    private static void AssertOnPage(string text) => Assert.True(
        RepositoryFiles.Text(Page).Contains(text, StringComparison.Ordinal), $"{Page} must contain:\n{text}");

    private static string Row(Setting setting) =>
        $"| `{setting.Name}` | {Code(setting.Flag)} | {Code(setting.Variable)} | {setting.Default} | " +
        $"{(setting.IsLive ? "reload" : "restart")} |";

    private static string Code(string name) => name.Length == 0 ? "" : $"`{name}`";
}
