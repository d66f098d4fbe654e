using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using Confluent.Kafka;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Events;

namespace Predastore.Cluster.Tests.Events;

/// <summary>
/// The mock cluster of librdkafka: three brokers in this process that speak Kafka's protocol on loopback. It fails by closing all their sockets.
/// It keeps only a few megabytes, so a consumer reads all the time.
/// </summary>
internal sealed class KafkaReceiver : Receiver
{
    private const int Brokers = 3;
    private const string Topic = "events";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly IProducer<Null, Null> _owner = new ProducerBuilder<Null, Null>([new("test.mock.num.brokers", $"{Brokers}"), new("log_level", "0")]).Build();
    private IConsumer<Ignore, byte[]>? _consumer;
    private Task _reading = Task.CompletedTask;
    private volatile bool _stops;
    private string _servers = "";
    private long _read;

    public override EventTarget Target => new("kafka", "kafka", "kafka://" + _servers) { Topic = Topic };

    private SafeHandle Client => (SafeHandle)typeof(Handle)
        .GetProperty("LibrdkafkaHandle", BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public)!.GetValue(
            _owner.Handle)!;

    private unsafe nint Cluster
        => ((delegate* unmanaged<nint, nint>)Export("rd_kafka_handle_mock_cluster"))(Client.DangerousGetHandle());

    public override async Task FailDuringAsync(Func<Task> during)
    {
        CallForBrokers("rd_kafka_mock_broker_set_down");
        await during();
        CallForBrokers("rd_kafka_mock_broker_set_up");
    }

    /// <summary>Answers the next requests of a kind with an error, and begins to note all requests.</summary>
    public unsafe void Refuse(short apiKey, int error, int times)
    {
        ((delegate* unmanaged<nint, void>)Export("rd_kafka_mock_start_request_tracking"))(Cluster);
        fixed (int* errors = Enumerable.Repeat(error, times).ToArray())
        {
            var push = (delegate* unmanaged<nint, short, nint, int*, void>)Export("rd_kafka_mock_push_request_errors_array");
            push(Cluster, apiKey, times, errors);
        }
    }

    /// <summary>The kinds of the requests since <see cref="Refuse"/>.</summary>
    public unsafe short[] Requests()
    {
        nint count;
        nint* requests = ((delegate* unmanaged<nint, nint*, nint*>)Export("rd_kafka_mock_get_requests"))(Cluster, &count);
        short[] kinds = new short[count];
        for (int at = 0; at < count; at++)
            kinds[at] = ((delegate* unmanaged<nint, short>)Export("rd_kafka_mock_request_api_key"))(requests[at]);
        return kinds;
    }

    public override async ValueTask DisposeAsync()
    {
        _stops = true;
        await _reading;
        _consumer?.Dispose();
        _owner.Dispose();
    }

    protected override Task OpenAsync()
    {
        using IAdminClient admin = new DependentAdminClientBuilder(_owner.Handle).Build();
        Metadata cluster = admin.GetMetadata(Topic, Limit);
        _servers = string.Join(',', cluster.Brokers.Select(broker => $"{broker.Host}:{broker.Port}"));
        var config = new ConsumerConfig { BootstrapServers = _servers, GroupId = "test", EnableAutoCommit = false, ReconnectBackoffMaxMs = 500, FetchWaitMaxMs = 100 };
        _consumer = new ConsumerBuilder<Ignore, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        _consumer.Assign(cluster.Topics[0].Partitions.Select(partition => new TopicPartitionOffset(Topic, partition.PartitionId, 0)));
        _reading = Task.Factory.StartNew(Read, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return Task.CompletedTask;
    }

    protected override Task CatchUpAsync() => Wait.UntilAsync(() => HasReadAll(), Limit, "a consumer that has read all");

    private bool HasReadAll()
    {
        try
        {
            return _consumer!.Assignment.Sum(partition => _consumer.QueryWatermarkOffsets(partition, Limit).High) <= Interlocked.Read(ref _read);
        }
        catch (KafkaException)
        {
            // The consumer has not connected again yet.
            return false;
        }
    }

    private void Read()
    {
        while (!_stops)
        {
            if (_consumer!.Consume(100) is not { } record)
                continue;
            Take(record.Message.Value);
            Interlocked.Increment(ref _read);
        }
    }

    // The .NET client has no members for the mock cluster.
    private static nint Export(string function)
    {
        using var self = Process.GetCurrentProcess();
        nint library = NativeLibrary.Load(self.Modules.Cast<ProcessModule>().First(module => module.ModuleName.Contains("librdkafka", StringComparison.Ordinal)).FileName);
        return NativeLibrary.GetExport(library, function);
    }

    private unsafe void CallForBrokers(string function)
    {
        for (int broker = 1; broker <= Brokers; broker++)
            Assert.Equal(0, ((delegate* unmanaged<nint, int, int>)Export(function))(Cluster, broker));
    }
}
