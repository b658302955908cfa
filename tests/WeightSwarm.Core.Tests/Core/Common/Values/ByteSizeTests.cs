using System.Globalization;
using FsCheck.Xunit;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Core.Common.Values;

public sealed class ByteSizeTests
{
    [Theory]
    [InlineData("20Mbps", 2_500_000L)]
    [InlineData("20 mbit/s", 2_500_000L)]
    [InlineData("0.5Gbit", 62_500_000L)]
    [InlineData("20MBps", 20_000_000L)]
    [InlineData("20Mb/s", 20_000_000L)]
    [InlineData("20mb", 20_000_000L)]
    [InlineData("20MBbit", null)]
    [InlineData("bps", null)]
    public void TryParseRate_TellsBitsFromBytes(string text, long? expected) =>
        Assert.Equal(expected, ByteSize.TryParseRate(text, out var bytes) ? bytes : null);

    [Theory]
    [InlineData("0", 0)]
    [InlineData("1000000", 1_000_000)]
    [InlineData("7B", 7)]
    [InlineData("350MB", 350_000_000)]
    [InlineData("64 MiB", 67_108_864)]
    [InlineData(" 64  mib ", 67_108_864)]
    [InlineData("1.5TiB", 1_649_267_441_664)]
    [InlineData("1.5TB", 1_500_000_000_000)]
    [InlineData("0,5TB", 500_000_000_000)]
    [InlineData("0,125 TB", 125_000_000_000)]
    [InlineData("500G", 500_000_000_000)]
    [InlineData("4Ki", 4096)]
    [InlineData("0.0019 kB", 1)]
    [InlineData("7.9EiB", 9108079886394091110)]
    [InlineData("9223372036854775807", long.MaxValue)]
    public void TryParse_ValidText_ReturnsBytes(string text, long bytes)
    {
        Assert.True(ByteSize.TryParse(text, out var parsed));
        Assert.Equal(bytes, parsed);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("-1")]
    [InlineData("+1")]
    [InlineData("GB")]
    [InlineData("1,500GB")]
    [InlineData("1,000,000GB")]
    [InlineData("1.000,5GB")]
    [InlineData("1,5")]
    [InlineData(",5GB")]
    [InlineData("1_000")]
    [InlineData("1e3")]
    [InlineData("1.5")]
    [InlineData("1.B")]
    [InlineData(".5GB")]
    [InlineData("1..5GB")]
    [InlineData("1.5.2GB")]
    [InlineData("5 GBs")]
    [InlineData("5 XB")]
    [InlineData("5 bb")]
    [InlineData("5 iB")]
    [InlineData("8EiB")]
    [InlineData("9223372036854775808")]
    [InlineData("99999999999999999999999999999999999")]
    [InlineData("१GB")]
    public void TryParse_InvalidText_ReturnsFalse(string text) => Assert.False(ByteSize.TryParse(text, out _));

    [Theory]
    [InlineData(0, "0 B")]
    [InlineData(999, "999 B")]
    [InlineData(1000, "1.0 kB")]
    [InlineData(999_949, "999.9 kB")]
    [InlineData(999_950, "1.0 MB")]
    [InlineData(350_000_000, "350.0 MB")]
    [InlineData(1_550_000_000_000, "1.6 TB")]
    [InlineData(-1500, "-1.5 kB")]
    [InlineData(long.MaxValue, "9.2 EB")]
    [InlineData(long.MinValue, "-9.2 EB")]
    public void Format_Size_HasOneDecimal(long bytes, string text) => Assert.Equal(text, ByteSize.Format(bytes));

    [Property]
    public void TryParse_AfterFormatExact_IsTheSameSize(FsCheck.DoNotSize<long> draw, byte cut, byte shift)
    {
        var bytes = (draw.Item & long.MaxValue) >> (cut % 63) >> (shift % 63) << (shift % 63);
        Assert.True(ByteSize.TryParse(ByteSize.FormatExact(bytes), out var parsed), $"{bytes}");
        Assert.Equal(bytes, parsed);
    }

    [Theory]
    [InlineData(1_000_000_000, "1.0 GB")]
    [InlineData(1_250_000_000, "1.25 GB")]
    [InlineData(64 << 20, "64 MiB")]
    public void FormatExact_IsShort(long bytes, string expected) => Assert.Equal(expected, ByteSize.FormatExact(bytes));

    [Theory]
    [InlineData("5", false)]
    [InlineData("999999 ", false)]
    [InlineData("0", true)]
    [InlineData("5B", true)]
    [InlineData("1000000", true)]
    public void TryParseUnsigned_NeedsTheUnitOfASmallNumber(string text, bool isValid) =>
        Assert.Equal(isValid, ByteSize.TryParseUnsigned(text, out _));

    [Property]
    public void TryParse_AfterFormat_IsWithinFivePercent(long draw)
    {
        var bytes = Math.Abs(draw % 9_000_000_000_000_000_000);
        var text = ByteSize.Format(bytes);
        Assert.True(ByteSize.TryParse(text, out var parsed), text);
        var error = Math.Abs(parsed - (decimal)bytes);
        Assert.True(error <= Math.Max(0.5m, bytes * 0.05m), $"{bytes} -> {text} -> {parsed}");
        Assert.True(ByteSize.TryParse(bytes.ToString(CultureInfo.InvariantCulture), out parsed));
        Assert.Equal(bytes, parsed);
    }

    [Theory]
    [InlineData(0, "0 B")]
    [InlineData(999, "999 B")]
    [InlineData(3_000_000_000, "3 GB")]
    [InlineData(1_640_000_000_000, "1.6 TB")]
    [InlineData(16_260_000_000, "16.3 GB")]
    [InlineData(216_700_000, "217 MB")]
    [InlineData(349_960_000, "350 MB")]
    [InlineData(100_450_000, "101 MB")]
    [InlineData(ulong.MaxValue, "9.2 EB")]
    public void FormatCompact_DropsInsignificantDecimal(ulong bytes, string expected) =>
        Assert.Equal(expected, ByteSize.FormatCompact(bytes));
}
