using Akka.Streams;
using Akka.Streams.Stage;

namespace Predastore.Actors.Objects;

/// <summary>
/// Sends one shard's part of every batch to its storage id, and tells the <see cref="ShardTarget"/> when the stage has ended. A
/// send still under way then is <see cref="ShardTarget.QuiesceAsync"/>'s to wait for: a torn-down stage says nothing about I/O
/// that still reads a buffer. A short queue lets the other shards continue while this disk pauses.
/// </summary>
internal sealed class ShardWriteStage(ShardTarget upload) : GraphStage<SinkShape<ShardBatch>>
{
    /// <summary>Batches that wait behind the one being sent. All sinks share the same batches.</summary>
    public const int QueuedMax = 2;

    private readonly Inlet<ShardBatch> _in = new("ShardWriteStage.in");
    private readonly ShardTarget _upload = upload;

    /// <inheritdoc/>
    public override SinkShape<ShardBatch> Shape => new(_in);

    /// <inheritdoc/>
    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(this);

    private sealed class Logic : GraphStageLogic
    {
        private readonly ShardWriteStage _stage;
        private readonly Action<Exception?> _sent;
        private readonly Queue<ShardBatch> _queue = new(QueuedMax);
        private bool _sending;
        private bool _complete;

        public Logic(ShardWriteStage stage) : base(stage.Shape)
        {
            _stage = stage;
            _sent = GetAsyncCallback<Exception?>(OnSent);
            SetHandler(stage._in, onPush: OnPush, onUpstreamFinish: OnUpstreamFinish, onUpstreamFailure: OnUpstreamFailure);
        }

        public override void PreStart() => Pull(_stage._in);

        public override void PostStop()
        {
            // The other shards may go on, and need the memory.
            while (_queue.TryDequeue(out ShardBatch? batch))
                batch.Release();
            _stage._upload.EndStage(_complete);
        }

        private void OnPush()
        {
            _queue.Enqueue(Grab(_stage._in));
            SendQueued();
        }

        private void SendQueued()
        {
            while (!_sending && _queue.TryDequeue(out ShardBatch? batch))
            {
                Task send = _stage._upload.SendAsync(batch);
                _sending = !send.IsCompletedSuccessfully;
                if (_sending)
                    _ = ReportAsync(send);
            }

            if (IsClosed(_stage._in))
                OnUpstreamFinish();
            else if (_queue.Count < QueuedMax && !HasBeenPulled(_stage._in))
                Pull(_stage._in);
        }

        private async Task ReportAsync(Task send)
        {
            Exception? failure = null;
            try
            {
                await send.ConfigureAwait(false);
            }
            catch (Exception error)
            {
                failure = error;
            }

            _sent(failure);
        }

        private void OnSent(Exception? failure)
        {
            _sending = false;
            if (failure is not null)
                CancelStage(failure);
            else
                SendQueued();
        }

        private void OnUpstreamFinish()
        {
            // Keep the stage alive. With its only port closed, Akka would stop it in the middle of the last send.
            if (_sending)
                SetKeepGoing(true);
            else
                Finish();
        }

        private void OnUpstreamFailure(Exception cause)
        {
            _stage._upload.Abandon(cause);
            FailStage(cause);
        }

        private void Finish()
        {
            _complete = true;
            CompleteStage();
        }
    }
}
