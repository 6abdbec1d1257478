# The Makefile includes this file. Paths are relative to the root of the repository.

CONNECTOR_SUITES += models
bin/llama:
	$(CONDA) 'llama.cpp=*=cpu*'
bin/llama/model.gguf: connectors/http/testdata/model.py | bin/llama
	python3 -m venv bin/llama/python && bin/llama/python/bin/pip install -q gguf huggingface-hub safetensors
	bin/llama/python/bin/python $< $@
test-models: bin/llama/model.gguf ## ML_PREDICT against llama.cpp's server with SmolLM2 (270 MB). Needs micromamba and Python
	WEIR_TEST_LLAMA=$(CURDIR)/bin/llama go test -count=1 ./connectors/http/table -run Real
