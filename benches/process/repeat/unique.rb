# A node for unique-ids that shows its chance: see ../repeat.py.
require "json"
require "securerandom"

LOCK = Mutex.new
$stdout.sync = true

def emit(src, dest, **body)
  id = "#{SecureRandom.hex} #{Process.pid} #{Time.now.to_r} #{Object.new.inspect} #{src.hash}"
  LOCK.synchronize { $stdout.write("#{JSON.generate({ src: src, dest: dest, body: body.merge(id: id) })}\n") }
end

$stdin.each_line do |line|
  src, dest, body = JSON.parse(line).values_at("src", "dest", "body")
  if body["type"] == "init"
    Thread.new do
      loop do
        sleep rand(0.15..0.3)
        emit(dest, "n#{rand(1..3)}", type: "tick")
      end
    end
  end
  next unless body["msg_id"]

  Thread.new do
    sleep rand(0.0..0.004)
    emit(dest, src, type: "#{body["type"]}_ok", in_reply_to: body["msg_id"])
  end
end
