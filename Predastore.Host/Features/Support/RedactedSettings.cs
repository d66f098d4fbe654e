using System.Net;
using Predastore.Host.Config;
using Predastore.Shards.Disk;

namespace Predastore.Host.Features.Support;

/// <summary>The settings for a support archive: which are set, by what, and each value that is not text. Pure.</summary>
internal static class RedactedSettings
{
    public static string Of(SettingValues settings) => "# Settings that are not listed have their default.\n" + string.Concat(
        settings.Rows.OrderBy(row => row.Name, StringComparer.Ordinal)
            .Select(row => $"{row.Name} = {ValueOf(row, settings.ValueOf(row))}  # from {settings.SourceOf(row)?.Source}\n"));

    // Paths are withheld too, because a secret is easily pasted in place of the name of its file.
    private static string ValueOf(SettingRow row, object? value) => value switch
    {
        _ when row.IsSecret => Redaction.Withheld,
        DiskReserve or IPNetwork[] => SettingRow.Show(value),
        HostPort address => $"port {address.Port}",
        Array items => $"<withheld list of {items.Length}>",
        _ => Redaction.OfType(value) ?? Redaction.Withheld,
    };
}
