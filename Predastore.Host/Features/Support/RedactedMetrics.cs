using System.Diagnostics.Metrics;
using Predastore.Shards.Metrics;

namespace Predastore.Host.Features.Support;

/// <summary>
/// Reads the gauges and totals of a node once, for a support archive. That works without a metrics port. Histograms are missing,
/// because only a collector keeps them.
/// </summary>
internal sealed class RedactedMetrics(KnownNames names)
{
    // Their values are fixed words.
    private static readonly HashSet<string> ShownLabels =
        ["state", "kind", "use", "version", "work", "role", "hosts", "code", "severity", "cpu.mode", "gc.heap.generation"];

    private readonly List<string> _lines = [];
    private readonly Dictionary<string, int> _aliases = [];

    /// <summary>It blocks while a disk hangs.</summary>
    public string Read(NodeMeters meters)
    {
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, to) =>
        {
            if (instrument.IsObservable && (instrument.Meter.Scope == meters || instrument.Meter.Name == "System.Runtime"))
                to.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>(Add);
        listener.SetMeasurementEventCallback<long>(Add);
        listener.SetMeasurementEventCallback<double>(Add);
        listener.Start();
        try
        {
            listener.RecordObservableInstruments();
        }
        catch (AggregateException errors)
        {
            _lines.Add($"# {errors.InnerExceptions.Count} metrics could not be read:{Redaction.Of(errors.InnerExceptions[0])}\n");
        }

        return string.Concat(_lines.Order(StringComparer.Ordinal));
    }

    private void Add<T>(Instrument instrument, T value, ReadOnlySpan<KeyValuePair<string, object?>> tags, object? state)
        where T : struct
    {
        string labels = string.Join(',', tags.ToArray().Select(tag => $"{tag.Key}=\"{Label(tag.Key, tag.Value)}\""));
        _lines.Add($"{instrument.Name}{{{labels}}} {Redaction.OfType(value)} {instrument.Unit}".TrimEnd() + "\n");
    }

    // A number keeps the series of one bucket or remote together.
    private string Label(string name, object? value)
    {
        if (Redaction.OfType(value) is { } plain)
            return plain;
        string text = $"{value}";
        if (ShownLabels.Contains(name) || names.Has(text))
            return text;
        _aliases.TryAdd(text, _aliases.Count + 1);
        return $"<withheld {_aliases[text]}>";
    }
}
