using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Predastore.Host.Config;
using Predastore.Http.Admin;

namespace Predastore.Host.Commands;

/// <summary>Flags that take a size, like <c>500GB</c>.</summary>
internal static class SizeOption
{
    private const ulong LimitDigitsMax = 1_000_000_000_000;
    private const string AnySize = "a size of at least one byte, such as 1000000, 500GB or 1.5TiB";

    /// <summary>The value is 0 if the option is missing.</summary>
    public static Option<long> Create(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "SIZE",
        CustomParser = given => (long)Read(name, given, given.Tokens[0].Value, long.MaxValue),
    };

    /// <summary>A size per second that goes to the node as text.</summary>
    public static Option<string?> OfLimit(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "N",
        CustomParser = given => ForLimit(Read(name, given, RateText.SizeOf(given.Tokens[0].Value), ulong.MaxValue)),
    };

    /// <summary>A size per second, or "none" for 0.</summary>
    public static Option<long> OfRate(string name) => new(name)
    {
        CustomParser = given => RateText.Parse(given.Tokens[0].Value)
            ?? (long)Read(name, given, RateText.SizeOf(given.Tokens[0].Value), long.MaxValue, RateText.Expected),
    };

    /// <summary>Version 0.2.0 reads a number up to 10^12 with K, M or G, so larger sizes are rounded down to these.</summary>
    internal static string ForLimit(ulong bytes)
    {
        int steps = 0;
        for (; bytes > LimitDigitsMax; steps++)
            bytes /= 1000;
        return string.Create(CultureInfo.InvariantCulture, $"{bytes}{" KMG"[steps]}").TrimEnd();
    }

    private static ulong Read(string name, ArgumentResult given, string text, ulong max, string expected = AnySize)
    {
        if (ByteSizes.Parse(text) is { } bytes && bytes <= max)
            return bytes;
        given.AddError($"{name} must be {expected}, not '{text}'");
        return 0;
    }
}
