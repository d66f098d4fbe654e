using Akka.Streams;
using Akka.Streams.Stage;

namespace Predastore.Actors.Objects;

/// <summary>
/// The stage that reads, hashes and encrypts a body. It prepares one batch ahead on the thread pool, while the graph's own thread
/// sends the previous one. It runs once.
/// </summary>
/// <param name="first">A batch that is ready, and is emitted first.</param>
/// <param name="encoder">Gives the batches after it.</param>
/// <param name="cancel">Ends a read, and fails the stage.</param>
internal sealed class BatchSource(ShardBatch first, BatchEncoder encoder, CancellationToken cancel)
    : GraphStage<SourceShape<ShardBatch>>
{
    private readonly TaskCompletionSource<Task> _lastRead = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override SourceShape<ShardBatch> Shape { get; } = new(new Outlet<ShardBatch>("BatchSource.out"));

    /// <summary>What the body threw, unless the upload had ended before.</summary>
    public Exception? BodyFailure { get; private set; }

    /// <summary>
    /// Waits for the stage and its last read. A stream that is torn down does not wait for a read, which could then write into a
    /// buffer that another upload has rented.
    /// </summary>
    public Task QuiesceAsync() => _lastRead.Task.Unwrap();

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(this, first);

    private async Task ReadAsync(Action<ShardBatch> onReady, Action<Exception> onFailure)
    {
        try
        {
            ShardBatch batch = await encoder.NextAsync(cancel).ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
            onReady(batch);
        }
        catch (Exception error)
        {
            if (!cancel.IsCancellationRequested)
                BodyFailure = error;
            onFailure(error);
        }
    }

    private sealed class Logic : GraphStageLogic
    {
        private readonly BatchSource _stage;
        private readonly Func<Task> _read;
        private Task _reading = Task.CompletedTask;
        private ShardBatch? _ready;

        public Logic(BatchSource stage, ShardBatch first) : base(stage.Shape)
        {
            (_stage, _ready) = (stage, first);
            Action<ShardBatch> onReady = GetAsyncCallback<ShardBatch>(OnReady);
            Action<Exception> onFailure = GetAsyncCallback<Exception>(FailStage);
            _read = () => stage.ReadAsync(onReady, onFailure);
            SetHandler(stage.Shape.Outlet, onPull: PushIfReady);
        }

        public override void PostStop() => _stage._lastRead.TrySetResult(_reading);

        private void OnReady(ShardBatch batch)
        {
            _ready = batch;
            if (IsAvailable(_stage.Shape.Outlet))
                PushIfReady();
        }

        private void PushIfReady()
        {
            if (_ready is not { } batch)
                return;
            _ready = null;
            Push(_stage.Shape.Outlet, batch);
            if (batch.IsLast)
                CompleteStage();
            else
                _reading = Task.Run(_read);
        }
    }
}
