using System.Globalization;
using System.Text.RegularExpressions;

namespace Predastore.Benchmarks.Load;

/// <summary>Command line of the load generator; scripts/bench.sh puts it together.</summary>
internal sealed record LoadOptions
{
    /// <summary>The first one is the reference.</summary>
    public IReadOnlyList<Server> Servers { get; init; } = [];

    public IReadOnlyList<Cell> Cells { get; init; } = Cell.All;

    public string? CaFile { get; init; }

    /// <summary>Where raw writes go; null for none.</summary>
    public string? Folder { get; init; }

    public string? JsonFile { get; init; }

    /// <summary>Name of the server that gets 10,000 users and a bucket policy.</summary>
    public string? Team { get; init; }

    /// <summary>A process that is killed once the objects of the first cell are stored.</summary>
    public int? Victim { get; init; }

    public int Rounds { get; init; } = 3;

    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long each server gets load before anything is measured, so that .NET has compiled its code.</summary>
    public TimeSpan Warm { get; init; }

    /// <summary>How long the servers are watched without load, before and after.</summary>
    public TimeSpan Idle { get; init; }

    /// <exception cref="ArgumentException">The message says which flag is wrong.</exception>
    public static LoadOptions Parse(IReadOnlyList<string> args) => args.Chunk(2).Aggregate(new LoadOptions(), (options, flag) => flag switch
    {
        ["--server", string value] => options with { Servers = [.. options.Servers, Server.Parse(value)] },
        ["--cells", string value] => options with { Cells = CellsLike(value) },
        ["--content", string value] => options.WithContent(File.ReadAllBytes(value)),
        ["--ca", string value] => options with { CaFile = value },
        ["--folder", string value] => options with { Folder = value },
        ["--json", string value] => options with { JsonFile = value },
        ["--team", string value] => options with { Team = value },
        ["--kill", string value] => options with { Victim = int.Parse(value, CultureInfo.InvariantCulture) },
        ["--rounds", string value] => options with { Rounds = Math.Max(1, int.Parse(value, CultureInfo.InvariantCulture)) },
        ["--seconds", string value] => options with { Duration = Seconds(value) },
        ["--warm", string value] => options with { Warm = Seconds(value) },
        ["--idle", string value] => options with { Idle = Seconds(value) },
        _ => throw new ArgumentException($"{flag[0]} is not known, or has no value"),
    });

    // The cells must be chosen before.
    private LoadOptions WithContent(byte[] content) => Cells.All(cell => cell.Bytes <= content.Length)
        ? this with { Cells = [.. Cells.Select(cell => cell with { Content = content })] }
        : throw new ArgumentException($"the content has only {content.Length} bytes; choose cells with smaller objects");

    private static TimeSpan Seconds(string text) => TimeSpan.FromSeconds(double.Parse(text, CultureInfo.InvariantCulture));

    private static Cell[] CellsLike(string pattern) => Cell.All.Where(cell => Regex.IsMatch(cell.Name, pattern)).ToArray() is { Length: > 0 } cells
        ? cells
        : throw new ArgumentException($"'{pattern}' matches no cell; there are {string.Join(", ", Cell.All.Select(cell => cell.Name))}");
}
