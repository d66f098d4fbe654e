using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Predastore.Actors.Events;

namespace Predastore.Host.Features.Events;

/// <summary>Produces events to a topic. All replicas in sync confirm each one. The events of an object have one key, and so one partition.</summary>
internal sealed class KafkaSink : IEventSink
{
    private readonly IProducer<string, byte[]> _idempotent;

    // For brokers that give the user no producer id: before Kafka 2.8 that needs a right of its own.
    private readonly Lazy<IProducer<string, byte[]>> _plain;
    private readonly ProducerConfig _config;
    private readonly string _topic;

    // A message only times out. The library tells the cause on the side.
    private volatile string? _cause;
    private volatile bool _lacksId;

    public KafkaSink(TargetAccess target)
    {
        bool signsIn = target.Row.User.Length > 0;
        var config = new ProducerConfig
        {
            ClientId = TargetAccess.ClientName,
            BootstrapServers = string.Join(',', target.Address.Servers.Select(server => server.Authority)),
            Acks = Acks.All,
            LingerMs = 1,
            Partitioner = Partitioner.Murmur2Random,
            MessageTimeoutMs = (int)TargetAccess.Timeout.TotalMilliseconds,
            TopicMetadataPropagationMaxMs = (int)TargetAccess.Timeout.TotalMilliseconds / 2,
            EnableMetricsPush = false,
            SecurityProtocol = target.Address.UsesTls
                ? signsIn ? SecurityProtocol.SaslSsl : SecurityProtocol.Ssl
                : signsIn ? SecurityProtocol.SaslPlaintext : SecurityProtocol.Plaintext,
        };
        if (target.Trust() is { } trust)
            config.SslCaPem = trust.CustomTrustStore.ExportCertificatePems();
        if (signsIn)
        {
            (config.SaslUsername, config.SaslPassword) = (target.Row.User, target.Secrets.Secret);
            config.Set("sasl.mechanism", target.Row.Mechanism.Length > 0 ? target.Row.Mechanism.ToUpperInvariant() : "PLAIN");
        }

        // With an id the brokers drop the repeats of the library, which sends a message many times while too few
        // replicas are in sync.
        (_config, _topic) = (config, target.Row.Topic);
        _idempotent = Build(config, idempotent: true);
        _plain = new(() => Build(config, idempotent: false));
    }

    public int MessagesMax => 1000;

    public async Task SendAsync(EventMessage message, CancellationToken cancel)
    {
        var record = new Message<string, byte[]> { Key = message.Key, Value = message.Body, Headers = [new Header("id", Encoding.UTF8.GetBytes(message.Id))] };
        bool isPlain = _lacksId;
        try
        {
            await (isPlain ? _plain.Value : _idempotent).ProduceAsync(_topic, record, cancel);
            _cause = null;
        }
        catch (KafkaException) when (_lacksId && !isPlain)
        {
            await SendAsync(message, cancel);
        }
        catch (KafkaException error) when (error.Error.Code == ErrorCode.Local_MsgTimedOut)
        {
            throw new IOException(_cause
                ?? $"the brokers did not confirm the event within {TargetAccess.Timeout.TotalSeconds} s; "
                + $"probably a partition of {_topic} has no leader, or fewer replicas in sync than min.insync.replicas");
        }
    }

    // A producer says only in its statistics that a broker has accepted its connection and its password.
    public async Task CheckAsync(CancellationToken cancel)
    {
        var connected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var config = new ProducerConfig(_config.ToDictionary()) { StatisticsIntervalMs = 100 };
        config.Set("enable.sparse.connections", "false");
        using IProducer<string, byte[]> probe = Build(config, idempotent: false, statistics =>
        {
            if (JsonElement.Parse(statistics).GetProperty("brokers").EnumerateObject().Select(broker => broker.Value)
                .Where(broker => !broker.GetProperty("source").ValueEquals("internal"))
                .Any(broker => broker.GetProperty("state").ValueEquals("UP")))
                connected.TrySetResult();
        });
        try
        {
            await connected.Task.WaitAsync(TargetAccess.Timeout, cancel);
        }
        catch (TimeoutException)
        {
            throw new IOException(_cause ?? $"no broker has accepted a connection within {TargetAccess.Timeout.TotalSeconds} s");
        }
    }

    // Disposing waits for the threads of the library.
    public ValueTask DisposeAsync()
        => new(Task.Factory.StartNew(Close, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));

    // Without a handler the library writes its own lines to the standard error.
    private IProducer<string, byte[]> Build(ProducerConfig config, bool idempotent, Action<string>? statistics = null)
    {
        config.EnableIdempotence = idempotent;
        return new ProducerBuilder<string, byte[]>(config).SetLogHandler((_, _) => { }).SetErrorHandler((_, error) => Heed(error))
            .SetStatisticsHandler((_, json) => statistics?.Invoke(json)).Build();
    }

    private void Heed(Error error)
    {
        if (error is { IsFatal: true, Code: ErrorCode.ClusterAuthorizationFailed or ErrorCode.Local_UnsupportedFeature })
            _lacksId = true;
        else
            _cause = error.Code == ErrorCode.Local_AllBrokersDown ? _cause ?? error.Reason : error.Reason;
    }

    private void Close()
    {
        _idempotent.Dispose();
        if (_plain.IsValueCreated)
            _plain.Value.Dispose();
    }
}
